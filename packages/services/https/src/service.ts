/** The service. While it is off, masters watch one key and load nothing more. */
import { rm } from "node:fs/promises";
import type { NodeService, ServiceCall, ServiceHost } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { retry } from "@revoada/utils";
import type { Commands } from "./commands.ts";
import { gossipReadiness, type HttpsHost, isMaster, serviceName, workDirectory } from "./host.ts";
import { disableHttps, enableHttps, httpsStatus, retryHttps } from "./methods.ts";
import { settingsRecord } from "./records.ts";
import type { RunningHttps } from "./running.ts";
import type { Settings } from "./settings.ts";

async function commandsOf({ host, signal }: ServiceCall): Promise<Commands> {
  return new (await import("./commands.ts")).Commands({ ...host, signal });
}

/** Runs `work`, and ends it when the settings change. */
async function untilSettingsChange(host: ServiceHost, work: (host: HttpsHost) => Promise<void>): Promise<void> {
  const end = new AbortController();
  const scoped = { ...host, signal: AbortSignal.any([host.signal, end.signal]) };
  let working: Promise<void> | undefined;
  try {
    for await (const isOn of settingsRecord.watch(scoped)) {
      if (!isOn || working !== undefined) return;
      working = retry("cannot start automatic HTTPS", scoped, () => work(scoped));
    }
  } finally {
    end.abort();
    await working;
  }
}

/** Tests load loops with an authority of their own. */
export function httpsService(load: (host: HttpsHost, settings: Settings) => Promise<RunningHttps>): NodeService {
  return defineService(serviceName, () => {
    let cleanUp: Promise<void> | undefined;
    let running: RunningHttps | undefined;
    const work = async (host: HttpsHost): Promise<void> => {
      const settings = await settingsRecord.get(host, { consistency: "stale" });
      if (settings === undefined) return;
      running = await load(host, settings);
      await running.run();
      running = undefined;
    };
    return {
      start(host) {
        // A crash may have left keys there, also on a node that is no longer a master.
        const remove = (): Promise<void> => rm(workDirectory(host), { recursive: true, force: true });
        cleanUp = retry("cannot remove the files of lego", host, remove);
      },
      runsOn: (host) => isMaster(host, host.node.id),
      async untilUsed(host) {
        await cleanUp;
        for await (const isOn of settingsRecord.watch(host)) {
          if (isOn) return;
          gossipReadiness(host, "idle");
        }
      },
      run: (host) => untilSettingsChange(host, work),
      failureMessage: "cannot watch the settings of automatic HTTPS",
      // Enough to end lego and release the lease. A lost quorum must not hold up a restart.
      stopTimeoutMs: 1_500,
      methods: [
        enableHttps.handle(async (order, call) => (await commandsOf(call)).enable(order)),
        disableHttps.handle(async (_input, call) => (await commandsOf(call)).disable()),
        httpsStatus.handle(async (_input, call) => (await commandsOf(call)).status()),
        retryHttps.handle(async ({ host }, call) => (await commandsOf(call)).retry(host ?? "")),
      ],
      status: () => running?.status(),
      problems: () => running?.problems() ?? [],
    };
  });
}

/** Gets and renews the certificates of Ingresses, after `revoada https enable`. Give it to every node that may become a master. */
export function automaticHttps(): NodeService {
  return httpsService(async (host, settings) => new (await import("./running.ts")).RunningHttps(host, settings));
}
