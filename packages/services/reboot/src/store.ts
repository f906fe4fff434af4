/**
 * The run, the present order and the window in the catalog. Private keys are served by no face, and restricted nodes can only read the order.
 *
 * A restore gives every key the version 1. So the first write of a key is an empty one, and a value of that version is known to come from a restore.
 */
import type { CatalogEntry, CatalogOperation, PrivateCatalog, ServiceHost } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { cancel, mayHaveCordon, type Run, type Target } from "./core/run.ts";
import type { RebootWindow, WindowProgress } from "./core/window.ts";
import { RebootError } from "./errors.ts";
import { serviceName } from "./host.ts";

const maxAttempts = 16;
const names = ["run", "order", "window"] as const;
type Name = (typeof names)[number];

export const allKeys: Readonly<Record<"start" | "end", Uint8Array>> = {
  start: Uint8Array.of(),
  end: Uint8Array.of(255),
};

/** Exists only while a machine is to reboot. */
export interface MachineOrder extends Target {
  readonly run: string;
  readonly timeoutMs: number;
}

export interface State {
  readonly run?: Run | undefined;
  readonly window?: RebootWindow | undefined;
  readonly progress?: WindowProgress | undefined;
  /** A window that came with a restore. It has no effect. */
  readonly restoredWindow?: RebootWindow | undefined;
}

export interface Stored extends State {
  readonly revision: number;
}

type Content = Pick<State, "run" | "window" | "progress"> & { readonly order?: MachineOrder | undefined };

function entryOf(entries: readonly CatalogEntry[], name: Name): CatalogEntry | undefined {
  return entries.find(({ key }) => Buffer.from(key).toString() === name);
}

function decode(entry: CatalogEntry | undefined): Content {
  return entry === undefined ? {} : (JSON.parse(Buffer.from(entry.value).toString()) as Content);
}

function put(name: Name, content: Content): CatalogOperation {
  return { type: "put", key: Buffer.from(name), value: Buffer.from(JSON.stringify({ version: 1, ...content })) };
}

function stateOf(entries: readonly CatalogEntry[], nowMs: number): State {
  const runEntry = entryOf(entries, "run");
  const windowEntry = entryOf(entries, "window");
  const { window, progress } = decode(windowEntry);
  const ofWindow = windowEntry?.version === 1 ? { restoredWindow: window } : { window, progress };
  const { run } = decode(runEntry);
  if (run === undefined || runEntry?.version !== 1) return { run, ...ofWindow };
  // Only its cordon may have come back with it.
  const restored = { ...run, interruption: undefined, step: "vacate" } as const;
  return { run: mayHaveCordon(run) ? cancel(restored, "the cluster was restored", nowMs) : undefined, ...ofWindow };
}

function orderOf(run: Run | undefined): MachineOrder | undefined {
  const target = run?.step === "reboot" ? run.targets[0] : undefined;
  return run && target && { ...target, run: run.id, timeoutMs: run.timeoutMs };
}

export class Store {
  readonly #host: Pick<ServiceHost, "clock" | "signal">;
  readonly #keys: PrivateCatalog;

  constructor(host: Pick<ServiceHost, "catalog" | "clock" | "signal">) {
    this.#host = host;
    this.#keys = privateCatalog(host.catalog, serviceName);
  }

  async read(consistency: "linearizable" | "stale" = "linearizable"): Promise<Stored> {
    const { clock, signal } = this.#host;
    const { entries, revision } = await this.#keys.range(allKeys, { consistency, signal });
    return { ...stateOf(entries, clock.wallMs()), revision };
  }

  /** Linearizable, so that a replica which is behind cannot show an order that is over. */
  async readOrder(): Promise<MachineOrder | undefined> {
    const entry = await this.#keys.get(Buffer.from("order"), {
      consistency: "linearizable",
      signal: this.#host.signal,
    });
    return entry?.version === 1 ? undefined : decode(entry).order;
  }

  /** Writes the parts of the state that `change` has replaced, all or none. It may be called again. */
  async update(change: (state: State) => State): Promise<State> {
    const { clock, signal } = this.#host;
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      const { entries } = await this.#keys.range(allKeys, { signal });
      const before = stateOf(entries, clock.wallMs());
      const after = change(before);
      const { run, window, progress, restoredWindow } = after;
      const changed = new Map<Name, Content>();
      if (run !== before.run) changed.set("run", { run }).set("order", { order: orderOf(run) });
      if (window !== before.window || progress !== before.progress || restoredWindow !== before.restoredWindow)
        changed.set("window", { window, progress });
      if (changed.size === 0) return before;
      const absent = [...changed.keys()].filter((name) => entryOf(entries, name) === undefined);
      const then = absent.length > 0 ? absent.map((name) => put(name, {})) : [...changed].map((one) => put(...one));
      const compare = names.map(
        (name) =>
          ({
            key: Buffer.from(name),
            target: "modRevision",
            is: "=",
            value: entryOf(entries, name)?.modRevision ?? 0,
          }) as const,
      );
      const { succeeded } = await this.#keys.txn({ compare, then, else: [] }, { signal });
      if (succeeded && absent.length === 0) return after;
    }
    throw new RebootError("REBOOT_BUSY", `the reboots changed ${maxAttempts} times during one write`);
  }
}
