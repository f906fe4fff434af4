/** Begins a run when the window is open and machines need a reboot, on the leader. */
import type { ServiceHost } from "@revoada/fabric";
import { isClockSet, joinWords } from "@revoada/utils";
import { newRun, type Target } from "./core/run.ts";
import type { RebootWindow, WindowProgress } from "./core/window.ts";
import { needsReboot } from "./gossip.ts";
import { openingOf } from "./local-time.ts";
import { inOrder, plan, whyNot } from "./plan.ts";
import { type State, Store } from "./store.ts";

/** How often the leader looks while a machine needs a reboot. */
export const lookMs = 60_000;
/** More than a clock is ever slewed between two looks. */
const jumpMs = 60_000;

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** A stop has to be resolved first. */
function isFree({ run }: State): boolean {
  return run === undefined || (run.step === "over" && run.interruption?.type !== "stopped");
}

export class Opener {
  readonly #host: ServiceHost;
  readonly #store: Store;
  #lastLook: { readonly wallMs: number; readonly monotonicMs: number } | undefined;
  /** The opening into which the clock has jumped. */
  #distrusted: number | undefined;

  constructor(host: ServiceHost) {
    this.#host = host;
    this.#store = new Store(host);
  }

  /** `state` may be stale: the write checks it again. */
  async look(state: State): Promise<void> {
    const { window, progress } = state;
    if (window === undefined) return;
    const needy = this.#host.nodes.list().filter(needsReboot);
    const opening = this.#opening(window);
    if (opening === undefined || !isFree(state)) {
      const deferred = progress?.deferred.filter((one) => needy.some(({ name }) => name === one.name)) ?? [];
      return progress && this.#write(state, { ...progress, deferred }, []);
    }
    const tried = progress?.opening === opening ? progress.tried : [];
    const names = inOrder(this.#host, needy).filter((name) => !tried.includes(name));
    const targets: Target[] = [];
    const deferred: { name: string; reason: string }[] = [];
    for (const planned of names.length === 0 ? [] : await plan(this.#host, names, true)) {
      const { name, bootId = "" } = planned;
      const reason = whyNot(planned, window.allowsDowntime);
      if (reason === undefined) targets.push({ name, bootId });
      else deferred.push({ name, reason });
    }
    await this.#write(state, { opening, tried: [...tried, ...targets.map(({ name }) => name)], deferred }, targets);
  }

  /** Undefined while the window is closed, or the clock is in doubt. */
  #opening(window: RebootWindow): number | undefined {
    const { clock } = this.#host;
    const now = { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
    const last = this.#lastLook ?? now;
    this.#lastLook = now;
    const opening = isClockSet(now.wallMs) ? openingOf(window, now.wallMs) : undefined;
    const passedMs = now.monotonicMs - last.monotonicMs;
    if (passedMs < 2 * lookMs && Math.abs(now.wallMs - last.wallMs - passedMs) > jumpMs) this.#distrusted = opening;
    return opening === this.#distrusted ? undefined : opening;
  }

  async #write(seen: State, progress: WindowProgress, targets: readonly Target[]): Promise<void> {
    if (isSame(progress, seen.progress)) return;
    const { clock, random } = this.#host;
    const id = random.bytes(8).toHex();
    const { run } = await this.#store.update((state) => {
      const { window } = state;
      if (window === undefined || !isSame([window, state.progress], [seen.window, seen.progress])) return state;
      if (targets.length === 0) return { ...state, progress };
      if (!isFree(state)) return state;
      const { allowsDowntime, timeoutMs } = window;
      const order = { id, opening: progress.opening, targets, allowsDowntime, timeoutMs };
      return { ...state, progress, run: newRun({ ...order, source: "window" }, Math.round(clock.wallMs())) };
    });
    if (run?.id !== id) return;
    const resource = joinWords([run.allowsDowntime && "--allow-downtime", ...targets.map(({ name }) => name)]);
    this.#host.auditor("control")?.record({ caller: "window", verb: "reboot.start", resource, outcome: "ok" });
  }
}
