/** The method `volume.files`: reads the files of a point on the volume's primary. */
import { NodeRestrictedError, type PlainValue } from "@revoada/fabric";
import { FieldReader } from "@revoada/fabric/util";
import { primaryOf } from "@revoada/workload/conventions";
import { callNode } from "../answers.ts";
import { parseClaimName } from "../calls.ts";
import { readClaim } from "../claims.ts";
import { claimText, isTrusted, type VolumeNode } from "../context.ts";
import { VolumeError } from "../errors.ts";
import { readFileOrder } from "./order.ts";

export async function* answerFiles(
  context: VolumeNode,
  parameters: PlainValue,
  signal: AbortSignal,
): AsyncGenerator<{ readonly bytes: Uint8Array }, void> {
  const fields = new FieldReader(parameters, "files");
  const claim = fields.read("claim", parseClaimName);
  const order = { ...readFileOrder(fields), point: fields.number("point") };
  fields.finish();
  if (!isTrusted(context, context.node.id)) throw new NodeRestrictedError("read the files of volumes");
  const { volume } = await readClaim(context, claim);
  const primary = volume && primaryOf(volume.object);
  if (primary === undefined)
    throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(claim)} has no history: see revoada backup files`);
  for await (const bytes of callNode(context, primary, { verb: "files", claim, ...order }, signal)) yield { bytes };
}
