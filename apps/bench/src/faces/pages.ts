/** The time of one page of 1,000 ConfigMaps. */
import { json } from "node:stream/consumers";
import { type Daemon, type Fleet, until } from "@revoada/node/unstable/fleet";
import { ApiClient } from "../k8s/api-client.ts";
import { median } from "../statistics.ts";
import { followerOf } from "./recovery.ts";

/** The median of the first ten pages. `read` returns the token of the next one. */
async function medianPageMs(read: (token: string | undefined) => Promise<string | undefined>): Promise<number> {
  const times: number[] = [];
  for (let token: string | undefined; times.length < 10;) {
    const startMs = performance.now();
    token = await read(token);
    times.push(performance.now() - startMs);
  }
  return median(times);
}

export async function nativePageMs(fleet: Fleet): Promise<number> {
  const { face } = await (await fleet.leader()).daemon.client();
  return medianPageMs(
    async (next) => (await face.list({ kind: "ConfigMap" }, next === undefined ? {} : { next })).next,
  );
}

/** Serves the Kubernetes API from a follower for this measurement only, so that it adds nothing to the others. */
export async function kubernetesPageMs(fleet: Fleet): Promise<number> {
  const follower = await followerOf(fleet);
  await restartWith(fleet, follower, ["--face", "kubernetes?listen=127.0.0.1:0"]);
  await until("the API", 60_000, async () => (await follower.status()).faces[0]?.state === "serving" || undefined);
  using api = new ApiClient(await (await follower.client()).kubeconfig());
  const pageMs = await medianPageMs(async (token = "") => {
    const page = await json(await api.open("GET", `/api/v1/configmaps?limit=1000&continue=${token}`));
    return (page as { readonly metadata: { readonly continue?: string } }).metadata.continue;
  });
  await restartWith(fleet, follower, []);
  return pageMs;
}

async function restartWith(fleet: Fleet, daemon: Daemon, flags: readonly string[]): Promise<void> {
  await daemon.stop();
  await fleet.restart(daemon, flags);
  await fleet.whole({ alive: fleet.daemons.length });
}
