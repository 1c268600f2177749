import test from 'ava'
import { withGenerated } from '../../docs/tables/generated.ts'

const page = 'a\n<!-- x: made by npm run schema -->\nold\n<!-- end -->\nb\n<!-- end -->\n'

test('replaces only the text between the markers', (t) => {
  const made = withGenerated(page, 'x', 'new $& $1')
  t.is(
    made,
    page.replace('old', () => 'new $& $1'),
  )
  t.is(withGenerated(made, 'x', 'old'), page)
})

test('rejects a page without markers, so that it does not pass as up to date', (t) => {
  t.throws(() => withGenerated(page, 'y', ''), { message: /lacks the marks .* y: made by/ })
  t.throws(() => withGenerated('<!-- x: made by npm run schema -->\n', 'x', ''), { message: /lacks the marks/ })
})
