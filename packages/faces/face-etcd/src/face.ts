import {
  FabricError,
  type ServedFace,
  type ServedFaceContext,
  type ServedFaceSettings,
  type StartedFace,
} from "@revoada/fabric";
import { formatAddress } from "@revoada/utils";
import { authMethods } from "./api/auth.ts";
import { concurrencyMethods } from "./api/concurrency.ts";
import { Health, healthMethods } from "./api/health.ts";
import { kvMethods } from "./api/kv.ts";
import { leaseMethods } from "./api/lease.ts";
import { maintenanceMethods } from "./api/maintenance.ts";
import { notOfferedMethods } from "./api/not-offered.ts";
import { watchMethod } from "./api/watch.ts";
import { etcdVersion } from "./core/limits.ts";
import { Authenticator } from "./server/authenticator.ts";
import { Calls } from "./server/calls.ts";
import { listen, ownHosts } from "./server/listener.ts";
import { router } from "./server/router.ts";
import { isLoopback, parseSettings, type Settings } from "./settings.ts";
import { Members } from "./store/members.ts";
import { stale, Store } from "./store/store.ts";

/** The host at which clients reach a listener. */
function reachableHost(context: ServedFaceContext, { host }: Settings): string {
  if (host !== "0.0.0.0" && host !== "::") return host;
  return ownHosts(context).find((own) => !isLoopback(own) && (host === "::" || !own.includes(":"))) ?? "127.0.0.1";
}

/** Serves until the context's signal aborts. */
async function serve(context: ServedFaceContext, settings: Settings): Promise<{ url: string; closed: Promise<void> }> {
  const { space } = context;
  if (space === undefined) throw new FabricError("FACE_UNAVAILABLE", "the etcd face needs a catalog with key spaces");
  const store = new Store(context, space, await space.status(stale), settings.quotaBytes);
  const members = new Members(context, settings);
  const authenticator = settings.auth ? new Authenticator(context) : undefined;
  const methods = [
    ...kvMethods(store),
    watchMethod(store, settings.progressIntervalMs),
    ...leaseMethods(store),
    ...concurrencyMethods(store),
    ...maintenanceMethods(store, members),
    ...authMethods(store, authenticator),
    ...healthMethods,
    ...notOfferedMethods,
  ];
  const handle = router(context, settings, {
    methods,
    calls: new Calls(context, authenticator),
    health: new Health(store),
  });
  const { port, closed } = await listen(context, settings, handle, authenticator?.strangers);
  const url = `${settings.tls ? "https" : "http"}://${formatAddress(reachableHost(context, settings), port)}`;
  void members.announce(settings.advertise ?? url);
  return { url, closed };
}

async function start(context: ServedFaceContext, settings: Settings): Promise<StartedFace> {
  const stop = new AbortController();
  try {
    const { url, closed } = await serve(
      { ...context, signal: AbortSignal.any([context.signal, stop.signal]) },
      settings,
    );
    return {
      endpoints: [{ type: "tcp", url }],
      [Symbol.asyncDispose]() {
        stop.abort();
        return closed;
      },
    };
  } catch (error) {
    stop.abort();
    throw error;
  }
}

/** Creates the face. Throws `FABRIC_INVALID_VALUE` for a setting that is unknown or malformed. */
export function servedFace(settings: ServedFaceSettings = {}): ServedFace {
  const checked = parseSettings(settings);
  return {
    manifest: { name: "etcd", api: `etcd ${etcdVersion}`, auditsRequests: true },
    start: (context) => start(context, checked),
  };
}
