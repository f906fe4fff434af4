import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { ServiceMethod } from "@revoada/fabric";
import { auditedName, auditFields, fieldOf, joinWords, retry, whenAborted } from "@revoada/utils";
import { volumeDirectory, type VolumeNode, volumeProtocol } from "./context.ts";

/** The methods behind `revoada volume`. They load their code on first use. */
export const volumeMethods: readonly ServiceMethod<VolumeNode>[] = [
  {
    name: "volume.list",
    answer: async (_, { host, signal }) => ({ volumes: await (await import("./list.ts")).listVolumes(host, signal) }),
  },
  {
    name: "volume.own",
    answer: async (_, { host }) => ({ claims: await (await import("./list.ts")).ownClaims(host) }),
  },
  {
    name: "volume.move",
    audit: {
      input: (order) => ({ resource: joinWords([auditedName(fieldOf(order, "claim")), fieldOf(order, "to")]) }),
    },
    async *stream(parameters, { host, signal }) {
      yield* (await import("./move.ts")).answerMove(host, parameters, signal);
    },
  },
  {
    name: "volume.files",
    audit: {
      input: (order) => ({
        resource: joinWords([
          auditedName(fieldOf(order, "claim")),
          auditFields("point", "action", "path")(order).resource,
        ]),
      }),
    },
    async *stream(parameters, { host, signal }) {
      yield* (await import("./files/of-point.ts")).answerFiles(host, parameters, signal);
    },
  },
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
