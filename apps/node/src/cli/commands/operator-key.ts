import { resolve } from "node:path";
import type { ApprovalAttestor } from "@revoada/fabric";
import { operatorAttestor } from "../../operator/keys.ts";
import type { FlagSpec, Invocation } from "../command.ts";

/** `--key`, for orders that need an operator's approval. */
export const keyFlag: FlagSpec = {
  name: "key",
  value: "FILE",
  summary: "approve with this operator key; otherwise the change waits for chain cosign",
  completes: "file",
};

/** Loads the key given by `--key`, if any. Rejects with `OPERATOR_FILE_INVALID` or a file error. */
export async function signerOf(invocation: Invocation): Promise<ApprovalAttestor | undefined> {
  const file = invocation.value(keyFlag.name);
  return file === undefined ? undefined : operatorAttestor(resolve(invocation.io.workingDirectory, file));
}
