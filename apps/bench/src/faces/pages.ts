/** The time of one page of 1,000 ConfigMaps. */
import { json } from "node:stream/consumers";
import { type Daemon, type Fleet, until } from "@revoada/node/unstable/fleet";
import { ApiClient } from "../k8s/api-client.ts";
import { median } from "../statistics.ts";
import { followerOf } from "./recovery.ts";

/** The size of the smallest catalog. A face caches what it has encoded, so a pass reads no page twice. */
const pagesPerPass = 10;
/** Enough for the median to fall after the warm-up of the JIT compiler. */
const passes = 7;

/** Lists the ConfigMaps of one cluster. */
interface Pages extends AsyncDisposable {
  /** Reads one page and returns the token of the next one. */
  read(token: string | undefined): Promise<string | undefined>;
}

/** The median time of a page in each of two clusters, which alternate page by page. A list that ends starts over. */
export async function comparePages(
  open: (fleet: Fleet) => Promise<Pages>,
  one: Fleet,
  other: Fleet,
): Promise<readonly [number, number]> {
  const tokens = new Map<Fleet, string | undefined>();
  const pageMs = async (fleet: Fleet, pages: Pages): Promise<number> => {
    const startMs = performance.now();
    tokens.set(fleet, await pages.read(tokens.get(fleet)));
    return performance.now() - startMs;
  };
  const [firstMs, secondMs]: [number[], number[]] = [[], []];
  for (let pass = 0; pass < passes; pass++) {
    await using first = await open(one);
    await using second = await open(other);
    for (let page = 0; page < pagesPerPass; page++) {
      firstMs.push(await pageMs(one, first));
      secondMs.push(await pageMs(other, second));
    }
  }
  return [median(firstMs), median(secondMs)];
}

export async function nativePages(fleet: Fleet): Promise<Pages> {
  const { face } = await (await fleet.leader()).daemon.client();
  return {
    read: async (next) => (await face.list({ kind: "ConfigMap" }, next === undefined ? {} : { next })).next,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** Serves the Kubernetes API from a follower for this measurement only, so that it adds nothing to the others. */
export async function kubernetesPages(fleet: Fleet): Promise<Pages> {
  const follower = await followerOf(fleet);
  await restartWith(fleet, follower, ["--face", "kubernetes?listen=127.0.0.1:0"]);
  await until("the API", 60_000, async () => (await follower.status()).faces[0]?.state === "serving" || undefined);
  const api = new ApiClient(await (await follower.client()).kubeconfig());
  return {
    async read(token = "") {
      const page = await json(await api.open("GET", `/api/v1/configmaps?limit=1000&continue=${token}`));
      return (page as { readonly metadata: { readonly continue?: string } }).metadata.continue;
    },
    [Symbol.asyncDispose]() {
      api[Symbol.dispose]();
      return restartWith(fleet, follower, []);
    },
  };
}

async function restartWith(fleet: Fleet, daemon: Daemon, flags: readonly string[]): Promise<void> {
  await daemon.stop();
  await fleet.restart(daemon, flags);
  await fleet.whole({ alive: fleet.daemons.length });
}
