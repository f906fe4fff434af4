import type { Reach } from "./core/reach.ts";

/** One link of this machine. Neither question rejects. */
export interface CheckedLink {
  readonly device: string;
  readonly witness: string | undefined;
  /** Other nodes' addresses on it. */
  readonly peers: readonly string[];
  /** Undefined if the witness is not known to answer IP packets at all. */
  witnessAnswersIp(): Promise<boolean | undefined>;
  answersArp(host: string): Promise<boolean>;
}

export interface LinkState {
  readonly reach: Reach;
  readonly problem?: string;
}

export const wholeLink: LinkState = { reach: "whole" };
const maxAskedPeers = 3;

/** Finds out whether a link that has its carrier still leads anywhere. Other nodes tell a cut from a dead witness. */
export async function checkLink(link: CheckedLink): Promise<LinkState> {
  const { device, witness, peers } = link;
  if (witness === undefined && peers.length === 0) return wholeLink;
  // First, because it starts no process.
  const answersIp = await link.witnessAnswersIp();
  if (answersIp === true) return wholeLink;
  const answersArp = witness !== undefined && (await link.answersArp(witness));
  // A host may answer ARP on both sides of a cut, so that alone counts only from one that never answered more.
  if (answersArp && answersIp === undefined) return wholeLink;
  const answers = await Promise.all(peers.slice(0, maxAskedPeers).map((peer) => link.answersArp(peer)));
  if (witness === undefined)
    return answers.includes(true) ? wholeLink : { reach: "cut", problem: `no other node answers on ${device}` };
  if (!answers.includes(true))
    return { reach: "cut", problem: `neither the witness ${witness} nor another node answers on ${device}` };
  return answersArp
    ? wholeLink
    : { reach: "no-witness", problem: `the witness ${witness} does not answer on ${device}` };
}
