/** An object that acts as `inner`, except for the given methods. */
export function override<Inner extends object>(inner: Inner, methods: Partial<NoInfer<Inner>>): Inner {
  return new Proxy(inner, {
    get(target, name) {
      const value: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
