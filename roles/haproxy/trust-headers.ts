/** Request headers that applications trust because a proxy normally sets them. Each also matches with `x-` in front. */
const NAMES = [
  // the client's address
  'forwarded* *forwarded-for real-ip *client-ip *connecting-ip* cf-pseudo-ipv4 originating-ip remote-addr remote-ip',
  'proxyuser-ip appengine-* azure-*ip cloudfront-* envoy-*',
  // the scheme and the host
  'scheme url-scheme front-end-https cf-visitor arr-ssl x-host original-host original-proto http-host-override',
  // the path, which would differ from the one that decided about the login
  'original-url original-uri rewrite-url script-name path-info middleware-subrequest',
  // the user
  'remote-user remote-group* remote-name remote-email authenticated-user* auth-request-* webauth-* authentik-*',
  // the client's certificate
  'ssl-* *client-cert* client-verify',
  // CGI turns it into HTTP_PROXY
  'proxy',
].flatMap((line) => line.split(' '))

/** A regular expression for their names. Dashes are optional and match any character, because CGI reads `_` as `-`. */
export const TRUST_HEADERS = `^(x.)?(${NAMES.join('|').replaceAll('-', '.?').replaceAll('*', '.*')})$`
