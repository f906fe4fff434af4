import type { JoinToken } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { joinCluster, type Joined, type JoinOptions } from "@revoada/formation";
import type { NodeFile } from "../data-directory/node-file.ts";
import { advertisedAddresses } from "../peers/addresses.ts";
import { version } from "../version.ts";
import {
  acceptDeclaration,
  finish,
  groupIdOf,
  nextGeneration,
  openLog,
  storeName,
  zoneOf,
  type Parts,
  type PreparedNode,
  type PrepareOptions,
} from "./prepared-node.ts";
import { retryJoin } from "./retry-join.ts";

export const joinTimeoutMs = 30_000;

/** Call before the node file is written, so that a restart after a crash has addresses. */
export async function learnPeers({ peers, transport }: Parts, joined: Joined): Promise<void> {
  for (const peer of joined.peers) {
    if (peer.id === transport.localId) continue;
    peers.learn(peer.id, peer.addresses);
    transport.setAddresses(peer.id, peer.addresses);
  }
  await peers.save();
}

function dialBackOf({ dialBack }: PrepareOptions["config"]): Pick<JoinOptions, "dialBack"> {
  if (dialBack === undefined) return { dialBack: "unlimited" };
  return dialBack ? { dialBack: "always" } : {};
}

/** Asks the voters of a token for admission. */
export async function joinWithToken(
  options: PrepareOptions,
  parts: Parts,
  token: JoinToken,
  patienceMs: number = joinTimeoutMs,
): Promise<PreparedNode> {
  const { config, clock, logger, signal } = options;
  const { attestor, transport, identity, discovery, expectation } = parts;
  const voters = new Set(token.voters);
  transport.setAdmission((peer, channel) => channel === "join" && voters.has(peer));
  discovery.seek((id) => voters.has(id) || expectation?.has(id) === true);
  await transport.start();
  await discovery.meet(expectation?.meetingGroup() ?? groupIdOf(token.clusterId));
  const log = await openLog(options, token.clusterId);
  try {
    const generation = nextGeneration(clock);
    logger.info("joining the cluster", { cluster: shortId(token.clusterId), addresses: token.addresses });
    const ask = (): Promise<Joined> =>
      joinCluster({
        attestor,
        transport,
        token,
        name: parts.name.value,
        storeId: log.recovered.storeId,
        generation,
        zone: zoneOf(config),
        version,
        addresses: advertisedAddresses(config.advertise, transport.listening()),
        ...(expectation === undefined ? dialBackOf(config) : {}),
        addressesOf: (voter) => discovery.addressesOf(voter),
        voterDeadline: () => AbortSignal.timeout(joinTimeoutMs),
        signal,
      });
    // The founder may still be waiting for others, or not be discovered yet.
    const isEarly = expectation !== undefined || discovery.isLooking;
    const joined = await retryJoin(ask, { clock, signal, patienceMs, isEarly, logger });
    const { genesis, chain } = joined;
    const declaration = await acceptDeclaration(config, joined.declaration, genesis);
    await learnPeers(parts, joined);
    const file: NodeFile = {
      node: identity.identity.id,
      cluster: genesis.clusterId,
      store: log.recovered.storeId,
      generation,
      genesis: genesis.bytes,
      declaration: joined.declaration,
      chain,
      ...(joined.recoveries.length === 0 ? {} : { recoveries: joined.recoveries }),
    };
    const name = await storeName(options.data, parts.name, joined.isNamed === true);
    return await finish(options, { ...parts, name, declaration, genesis, log, file });
  } catch (error) {
    await log.store.close();
    throw error;
  }
}
