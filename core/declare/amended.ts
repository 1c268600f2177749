/** A frozen copy of a resource with other fields. Unlike a spread, it does not compute the source line, which is slow. */
export const amended = <Base extends object, const Fields extends object>(base: Base, fields: Fields): Base & Fields =>
  Object.freeze(
    Object.defineProperties({} as Base & Fields, {
      ...Object.getOwnPropertyDescriptors(base),
      ...Object.getOwnPropertyDescriptors(fields),
    }),
  )
