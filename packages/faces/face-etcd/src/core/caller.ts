import { covers, withPrefix } from "./key-range.ts";
import type { KeyRange } from "./messages.ts";
import { errors } from "./status.ts";

/** A user and the keys that its groups give it: `system:masters`, `etcd:read[:PREFIX]` and `etcd:readwrite[:PREFIX]`. */
export class Caller {
  /** Undefined without a credential. */
  readonly name: string | undefined;
  readonly expiresMs: number;
  readonly #ranges: Record<"read" | "write", KeyRange[]> = { read: [], write: [] };

  constructor(name: string | undefined, groups: readonly string[], expiresMs: number) {
    this.name = name;
    this.expiresMs = expiresMs;
    for (const group of groups) {
      // An empty prefix, as an unset variable in a script leaves it, gives nothing.
      const match = /^etcd:read(write)?(?::(.+))?$/s.exec(group === "system:masters" ? "etcd:readwrite" : group);
      if (match === null) continue;
      const range = withPrefix(match[2] ?? "");
      this.#ranges.read.push(range);
      if (match[1] !== undefined) this.#ranges.write.push(range);
    }
  }

  /** Without a range: whether it may do so with any key. */
  may(verb: "read" | "write", range?: KeyRange): boolean {
    return this.#ranges[verb].some((given) => range === undefined || covers(given, range));
  }

  require(verb: "read" | "write", range?: KeyRange): void {
    if (!this.may(verb, range)) throw errors.denied;
  }
}
