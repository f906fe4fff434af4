import type { FlagSpec, Invocation } from "../command.ts";

/** For the commands that hold the lease of a Compose project. */
export const takeOverFlag: FlagSpec = {
  name: "take-over",
  summary: "end the command that is working on the project, instead of refusing",
};

/** The field of an order to a daemon. It is absent without the flag, because an earlier release would refuse it. */
export function takeOverOf(invocation: Invocation): { readonly takeOver?: true } {
  return invocation.has(takeOverFlag.name) ? { takeOver: true } : {};
}
