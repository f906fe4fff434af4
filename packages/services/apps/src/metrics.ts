import type { App, AppState } from "@revoada/fabric";
import { whenAborted } from "@revoada/utils";
import type { AppsHost } from "./host.ts";

const states: readonly AppState[] = ["up", "running", "starting", "failing", "down", "stopped", "unknown"];

/** Only the node that checks counts, so that a sum over all nodes counts each app once. Among its apps, only copies are muted. */
export function reportMetrics({ metrics, signal }: AppsHost, checked: () => readonly App[] | undefined): void {
  const stop = metrics.beforeRead?.(() => {
    const apps = (checked() ?? []).filter(({ isMuted }) => !isMuted);
    for (const state of states)
      metrics.gauge("revoada_apps", apps.filter((app) => app.state === state).length, { state });
  });
  whenAborted(signal, () => stop?.());
}
