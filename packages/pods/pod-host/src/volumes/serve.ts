import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { ServiceMethod } from "@revoada/fabric";
import { retry, whenAborted } from "@revoada/utils";
import { volumeDirectory, type VolumeNode, volumeProtocol } from "./context.ts";
import { volumeFiles, volumeList, volumeMove, volumeOwn } from "./methods.ts";

/** The methods behind `revoada volume`. They load their code on first use. */
export const volumeMethods: readonly ServiceMethod[] = [
  volumeList.handle(async (_input, { host, signal }) => ({
    volumes: await (await import("./list.ts")).listVolumes(host, signal),
  })),
  volumeOwn.handle(async (_input, { host }) => ({ claims: await (await import("./list.ts")).ownClaims(host) })),
  volumeMove.handle(async function* ({ claim, to }, { host, signal }) {
    yield* (await import("./move.ts")).moveVolume(host, claim, to, signal);
  }),
  volumeFiles.handle(async function* ({ claim, ...order }, { host, signal }) {
    const { readPointFiles } = await import("./files/of-point.ts");
    for await (const bytes of readPointFiles(host, claim, order, signal)) yield { bytes };
  }),
];

/** Answers other nodes about volumes, until the node stops. Loads the code on first use. */
export function serveVolumes(context: VolumeNode): void {
  const withdraw = context.transport.handle(volumeProtocol, {
    onStream: async (stream) => (await import("./answers.ts")).serveVolumeCall(context, stream),
  });
  whenAborted(context.signal, withdraw);
  void retry("failed to look for unfinished moves of volumes", context, async () => {
    const unsettled = volumeDirectory(context, "unsettled");
    for (const name of existsSync(unsettled) ? readdirSync(unsettled) : [])
      (await import("./copies.ts")).settle(context, join(unsettled, name));
  });
}
