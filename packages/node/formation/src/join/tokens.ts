import {
  type Clock,
  type JoinToken,
  type LimitedRole,
  type Random,
  replicasOf,
  type TokenAttestor,
  type TokenRecord,
} from "@revoada/fabric";
import { sealEnvelope } from "../machine/envelope.ts";
import { openResult } from "../machine/result.ts";
import { checkLabel, encodeTokenCommand, type TokenCommand } from "../machine/token-machine.ts";
import type { RunningCluster } from "../running.ts";

/** Options of a join token. */
export interface TokenOptions {
  readonly ttlMs: number;
  readonly uses: number;
  readonly label?: string;
  readonly limitedTo?: LimitedRole;
  readonly fullRights?: boolean;
  readonly material?: Uint8Array;
  readonly signal?: AbortSignal;
}

type Running = Pick<RunningCluster, "origin" | "machine" | "membership" | "formationView" | "consensus" | "rights">;

const maxAddresses = 16;
const maxVoters = 9;

/** Makes a token and commits its public half. */
export async function createToken(
  running: Running,
  tools: { readonly attestor: TokenAttestor; readonly clock: Clock; readonly random: Random },
  options: TokenOptions,
): Promise<JoinToken> {
  const { label, limitedTo } = options;
  if (label !== undefined) checkLabel(label);
  const fullRights = limitedTo !== undefined && options.fullRights === true;
  // Full rights are an exception, which the cluster records only once it restricts nodes.
  if (fullRights) await running.rights.restrict([], options.signal);
  const { state } = running.machine.formation;
  const members = [...running.membership.view().members.values()].filter((member) => member.status === "alive");
  const voters = replicasOf(running.formationView.formation(), "voter");
  const { token, record } = tools.attestor.createToken({
    clusterId: running.origin.genesis.clusterId,
    addresses: members
      .filter(({ id }) => voters.includes(id))
      .flatMap(({ addresses }) => addresses)
      .slice(0, maxAddresses),
    voters: voters.slice(0, maxVoters),
    // Expiry is judged by committed time, which may be ahead of this clock.
    expiresMs: Math.max(Math.floor(tools.clock.wallMs()), state?.timeMs ?? 0) + options.ttlMs,
    uses: options.uses,
    random: options.material ?? tools.random.bytes(48),
    recoveries: (state?.recoveries ?? []).map(({ hash }) => hash),
  });
  const kept: TokenRecord = {
    ...record,
    ...(label === undefined ? {} : { label }),
    ...(limitedTo === undefined ? {} : { limitedTo }),
    ...(fullRights ? { fullRights } : {}),
  };
  await commitToken(running, { version: 1, type: "create", record: kept }, options.signal);
  return token;
}

export async function commitToken(
  { consensus }: Running,
  command: TokenCommand,
  signal: AbortSignal | undefined,
): Promise<void> {
  const envelope = sealEnvelope("token", encodeTokenCommand(command));
  openResult((await consensus.propose(envelope, signal === undefined ? {} : { signal })).result);
}
