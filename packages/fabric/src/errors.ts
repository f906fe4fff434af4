/**
 * The base of every error that Revoada raises on purpose.
 *
 * A `code` is stable across releases and is what callers match on (see {@link isFabricError}); the message is for people.
 */
export interface FabricErrorOptions {
  /** True if the same call may succeed later without a change by the caller. */
  readonly retryable?: boolean;
  readonly cause?: unknown;
}

export class FabricError extends Error {
  /** `LAYER_REASON`, listed with its meaning in the error reference. */
  readonly code: string;
  readonly retryable: boolean;

  constructor(code: string, message: string, options: FabricErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = new.target.name;
    this.code = code;
    this.retryable = options.retryable ?? false;
  }
}

/**
 * True if `error` is a `FabricError` and, when codes are given, has one of them.
 *
 * Packages may be installed twice in one tree, so this checks the shape and never uses `instanceof`.
 *
 * @example
 * ```ts
 * if (isFabricError(error, "RAFT_NOT_LEADER")) retryElsewhere();
 * ```
 */
export function isFabricError(error: unknown, ...codes: readonly string[]): error is FabricError {
  if (!(error instanceof Error)) return false;
  const candidate = error as Partial<FabricError>;
  if (typeof candidate.code !== "string" || typeof candidate.retryable !== "boolean") return false;
  return codes.length === 0 || codes.includes(candidate.code);
}

/** A broken invariant: the component that throws it must stop, because its state can no longer be trusted. */
export class InvariantError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown } = {}) {
    super("FABRIC_INVARIANT", message, options);
  }
}

/** An argument or decoded value is outside its documented range. */
export class InvalidValueError extends FabricError {
  /** The path of the value, with dots. */
  readonly path: string;
  readonly value: unknown;
  readonly expected: string;

  constructor(path: string, value: unknown, expected: string) {
    super("FABRIC_INVALID_VALUE", `${path}: expected ${expected}, got ${describeValue(value)}`);
    this.path = path;
    this.value = value;
    this.expected = expected;
  }
}

/** Formats an untrusted value as one line of bounded length. Never throws. */
export function describeValue(value: unknown): string {
  const limit = 80;
  if (typeof value === "string") return JSON.stringify(value.length > limit ? `${value.slice(0, limit)}…` : value);
  if (typeof value === "number" || typeof value === "boolean" || value === null || value === undefined)
    return String(value);
  if (typeof value === "bigint") return `${value}n`.slice(0, limit);
  if (typeof value === "symbol") return "a symbol";
  if (typeof value === "function") return "a function";
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  return Array.isArray(value) ? `a list of ${value.length}` : "an object";
}

/** Like {@link describeValue}, for what a plugin returned or exports: it names an object's members, but not their values. */
export function describeShape(value: unknown): string {
  if (value instanceof Promise) return "a promise";
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return describeValue(value);
  if (Array.isArray(value)) return describeValue(value);
  const { name = "Object" } = (value.constructor as { readonly name?: string } | undefined) ?? {};
  if (name !== "Object" && name !== "") return `an instance of ${name}`;
  const members = Object.keys(value).map((key) => `\`${key.slice(0, 32)}\``);
  if (members.length === 0) return "an empty object";
  return `an object with ${members.slice(0, 6).join(", ")}${members.length > 6 ? " and more" : ""}`;
}
