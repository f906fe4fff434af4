/** The leader's work. It is loaded once there is some. */
import type { ServiceHost } from "@revoada/fabric";
import { waitAtMost } from "@revoada/utils";
import { Driver } from "./driver.ts";
import { needsReboot } from "./gossip.ts";
import type { Mirror } from "./mirror.ts";
import type { Moves } from "./moves/moves.ts";
import { lookMs, Opener } from "./opener.ts";
import { heldTurn } from "./turn.ts";

/** Runs until the host's signal aborts. At rest it has no timer. */
export async function lead(host: ServiceHost, moves: Moves, mirror: Mirror): Promise<void> {
  const driver = new Driver(host, moves, mirror);
  const opener = new Opener(host);
  const needy = (): readonly string[] =>
    mirror.state.window === undefined
      ? []
      : host.nodes
          .list()
          .filter(needsReboot)
          .map(({ name }) => name);
  for (;;) {
    host.signal.throwIfAborted();
    const { state } = mirror;
    const names = needy().join();
    if ((state.run?.step ?? "over") !== "over" || heldTurn(host) !== undefined) await driver.drive();
    else await opener.look(state);
    const end = new AbortController();
    const signal = AbortSignal.any([end.signal, host.signal]);
    const change = mirror.changed.until(() => mirror.state !== state || needy().join() !== names, signal);
    try {
      await (names === "" ? change : waitAtMost(lookMs, change, host));
    } finally {
      end.abort();
    }
  }
}
