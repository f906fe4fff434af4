import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { closely, until } from "@revoada/harness";
import { applyManifests as applyBody } from "@revoada/node";
import type { Daemon } from "./fleet.ts";

const withinMs = 30_000;

const manifestDirectory = new URL("./manifests/", import.meta.url).pathname;

/** Applies every manifest in the directory through one daemon, and returns the applied resources. The singleton avoids the node `spared`. */
export async function applyManifests(daemon: Daemon, spared = "none"): Promise<readonly ResourceRef[]> {
  const refs: ResourceRef[] = [];
  for (const file of (await readdir(manifestDirectory)).toSorted()) {
    const body = Buffer.from((await readFile(join(manifestDirectory, file), "utf8")).replace("spared-node", spared));
    // An apply is idempotent, so it is safe to repeat after a leader change.
    const applied = await until(
      `${file} to be applied`,
      () => daemon.ask((client) => applyBody(client, { format: "yaml", body, source: file })),
      closely(withinMs),
    );
    refs.push(...applied.map(({ ref }) => ref));
  }
  return refs;
}

/** Reads every resource from every daemon until they are equal byte for byte: controllers write their status meanwhile. */
export async function readBack(daemons: readonly Daemon[], refs: readonly ResourceRef[]): Promise<void> {
  for (const ref of refs)
    await until(
      `${formatResourceRef(ref)} to be the same on every node`,
      () => areEqual(daemons, ref),
      closely(withinMs),
    );
}

async function areEqual(daemons: readonly Daemon[], ref: ResourceRef): Promise<true | undefined> {
  const bodies = await Promise.all(
    daemons.map(async (daemon) => {
      const stored = await daemon.ask((client) => client.face.get(ref, { format: "yaml" }));
      return Buffer.from(stored.body).toString("utf8");
    }),
  );
  return new Set(bodies).size === 1 && bodies[0] !== "" ? true : undefined;
}
