import { InvalidValueError } from "../errors.ts";
import { ignore } from "../failures/handlers.ts";

const expected = "a function that returns its result directly, and no promise";

/** True for a promise, and for anything else that `await` would wait for. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && value !== null && typeof (value as PromiseLike<unknown>).then === "function";
}

/** Returns the result of a user's callback. Throws `FABRIC_INVALID_VALUE` for a promise, which would be taken for a result, and usually for a yes. */
export function refusePromise<Result>(path: string, result: Result): Result {
  if (!isThenable(result)) return result;
  // A rejection that nobody awaits would end the process.
  result.then(undefined, ignore("the error below is thrown"));
  throw new InvalidValueError(path, "async", expected);
}

/** Throws `FABRIC_INVALID_VALUE` if one of these members is declared `async`. This tells before the first call what {@link refusePromise} tells after it. */
export function refuseAsync<Owner extends object>(
  path: string,
  owner: Owner,
  names: readonly (keyof Owner & string)[],
): void {
  const name = names.find((each) => Object.prototype.toString.call(owner[each]) === "[object AsyncFunction]");
  if (name !== undefined) throw new InvalidValueError(`${path}.${name}`, "async", expected);
}
