import { CliValueError } from "../../errors.ts";
import type { Invocation } from "../command.ts";
import { defaultNamespace } from "./common.ts";

/** Reads `NAME` or `NAMESPACE/NAME`. */
export function parseClaim(
  invocation: Invocation,
  text: string,
): { readonly namespace: string; readonly name: string } {
  const flag = invocation.value("namespace");
  const [, namespace = flag ?? defaultNamespace, name] = /^(?:([^/]+)\/)?([^/]+)$/.exec(text) ?? [];
  if (name === undefined)
    throw new CliValueError(`CLAIM: expected NAME or NAMESPACE/NAME, got ${JSON.stringify(text)}`);
  if (namespace !== (flag ?? namespace)) throw new CliValueError(`${text} is not in the namespace ${flag}`);
  return { namespace, name };
}
