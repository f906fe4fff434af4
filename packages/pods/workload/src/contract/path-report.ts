/**
 * What a node gossips about the pod network. The value has three lines: its responder's address and MTU with a dash if it runs no containers, the outcomes by responder, and a note.
 */

/** The key in gossip. A node outside the pod network lacks it. */
export const podPathsKey: string = "pods.paths";

/**
 * `lossy`: many packets are lost. `small-only`: those of full size are. The others name the route on which all packets are lost; `local` leads to the node itself.
 * `unrouted`: the settings or keys of the two nodes allow no route.
 */
export type PathOutcome = "works" | "lossy" | "small-only" | "local" | "direct" | "vxlan" | "wireguard" | "unrouted";

/** One node's part of the probes. */
export interface PathReport {
  /** Undefined while the node answers no probes. */
  readonly responder?: { readonly address: string; readonly mtu: number } | undefined;
  /** True on a node that has no pods of its own, and only passes packets on. */
  readonly isRouter?: boolean | undefined;
  /** By the address of the responder that was asked. Paths that are not known are left out. */
  readonly outcomes: ReadonlyMap<string, PathOutcome>;
  /** For each `lossy` outcome, the share of the probes that do not come back. */
  readonly lossPercents?: ReadonlyMap<string, number> | undefined;
  /** Why there is no responder, or what seems to drop packets on this machine. */
  readonly note?: string | undefined;
}

const letters: Readonly<Record<PathOutcome, string>> = {
  works: "+",
  lossy: "%",
  "small-only": "s",
  local: "l",
  direct: "d",
  vxlan: "v",
  wireguard: "w",
  unrouted: "u",
};
const outcomeByLetter = new Map(Object.entries(letters).map(([outcome, letter]) => [letter, outcome as PathOutcome]));
const maxValueBytes = 512;
const responderPattern = /^(\d{1,3}(?:\.\d{1,3}){3}) (\d{3,5})( -)?/;
const entryPattern = /^([^=]+)=(\d{1,2})?(.)$/;

/** Has room for 16 outcomes. The note is cut to fit. */
export function encodePathReport({ responder, isRouter, outcomes, lossPercents, note = "" }: PathReport): string {
  const entries = [...outcomes].map(
    ([address, outcome]) => `${address}=${lossPercents?.get(address) ?? ""}${letters[outcome]}`,
  );
  const lines = [
    responder === undefined ? "" : `${responder.address} ${responder.mtu}${isRouter === true ? " -" : ""}`,
    entries.toSorted().join(" "),
    note.replaceAll(/[^ -~]/g, " "),
  ];
  return lines.join("\n").slice(0, maxValueBytes);
}

/** Leaves out whatever it does not understand. */
export function parsePathReport(value: string): PathReport {
  const [first = "", entries = "", note = ""] = value.split("\n");
  const [, address, mtu, dash] = responderPattern.exec(first) ?? [];
  const outcomes = new Map<string, PathOutcome>();
  const lossPercents = new Map<string, number>();
  for (const entry of entries.split(" ")) {
    const [, target = "", percent, letter = ""] = entryPattern.exec(entry) ?? [];
    const outcome = outcomeByLetter.get(letter);
    if (outcome === undefined || (outcome === "lossy") !== (percent !== undefined)) continue;
    outcomes.set(target, outcome);
    if (percent !== undefined) lossPercents.set(target, Number(percent));
  }
  return {
    responder: address === undefined ? undefined : { address, mtu: Number(mtu) },
    isRouter: dash !== undefined,
    outcomes,
    lossPercents,
    note: note.replaceAll(/[^ -~]/g, " ") || undefined,
  };
}
