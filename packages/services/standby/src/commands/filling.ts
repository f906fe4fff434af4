/** Follows a primary that copies a local volume's files into its pool. */
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow } from "@revoada/utils";
import type { VolumeRecord } from "../core/record.ts";
import { type CommandContext, pollMs, requireRecord } from "./context.ts";

/** A machine that is busy copying may be late with some reports. */
const maxSilenceMs = 30_000;

/** Rejects if the copy fails, or the primary stays silent. */
export async function untilFilled(context: CommandContext, { id, sizeBytes, primary }: VolumeRecord): Promise<void> {
  const { peers, clock } = context;
  let heardMs = clock.monotonicMs();
  for (; (await requireRecord(context, id)).origin !== undefined; await sleepOrThrow(pollMs, context)) {
    const report = (await peers.reports([primary], { id, sizeBytes })).get(primary);
    if (report?.failure !== undefined)
      throw new VolumeError("VOLUME_COPY_FAILED", `node ${primary}: ${report.failure}`);
    if (report !== undefined) heardMs = clock.monotonicMs();
    else if (clock.monotonicMs() - heardMs >= maxSilenceMs)
      throw new VolumeError("VOLUME_INTERRUPTED", `node ${primary} does not answer`);
  }
}
