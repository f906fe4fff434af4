import {
  type ClusterId,
  type Duplex,
  type Genesis,
  InvalidValueError,
  isFabricError,
  type MachineStore,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { oldestPeerVersion, RepeatedLines, versionOfRelease } from "@revoada/utils";
import { askLeader } from "../ask-leader.ts";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { withDeadline } from "../deadline.ts";
import { JoinRefusedError, NameTakenError, ReleaseTooOldError, toResetService } from "../errors.ts";
import { parseNodeName } from "../machine/names.ts";
import { stepsOf } from "../machine/orders.ts";
import { readToken, tokenFault } from "../machine/token-machine.ts";
import type { LeaderTools } from "../operator/tools.ts";
import type { ClusterLayers } from "../parts.ts";
import { protocols } from "../protocols.ts";
import { type DialBack, dialBack, type DialFailure } from "./dial-back.ts";
import {
  decodeJoinRequest,
  decodeNamedRequest,
  encodeJoinAnswer,
  type JoinRequest,
  type NamedRequest,
  parseDialBack,
} from "./messages.ts";
import type { NodeNames } from "./node-names.ts";
import type { NodeRights } from "./node-rights.ts";

export interface JoinServerOptions extends LeaderTools {
  readonly store: MachineStore;
  readonly names: NodeNames;
  readonly rights: NodeRights;
  readonly genesis: Genesis;
  /** The release that this node runs. */
  readonly release: string;
  readonly identify: ClusterLayers["identify"];
}

/** How long a newcomer's whole admission may take, its own words included. */
const admissionTimeoutMs = 15_000;
/** How long an admission may wait for its seal. It leaves time to answer that the seal did not come. */
const sealTimeoutMs = 10_000;
/** Limits for peers that are not admitted yet: open connections, and bytes of a request. */
const maxNewcomers = 64;
const maxRequestBytes = 16 * 1024;

/** What a newcomer asks for beside its admission. */
interface Wishes {
  readonly name?: string | undefined;
  readonly dialBack?: DialBack | undefined;
}

type Decode = (bytes: Uint8Array) => NamedRequest;

/** Errors that are not worth retrying, here or at another node. */
const finalCodes = [
  "JOIN_REFUSED",
  "TOKEN_REFUSED",
  "TOPOLOGY_ILLEGAL_TRANSITION",
  "FABRIC_INVALID_VALUE",
  "ATTEST_NOT_CANONICAL",
] as const;

/**
 * Admits nodes that hold a token. Any member answers; the leader checks the proof against the binding of the joining node's own connection and
 * commits the admission. The joining node gets the same answer for all refusals but those of its name and its address; the log has the reason.
 */
export class JoinServer {
  readonly #options: JoinServerOptions;
  readonly #withdrawals: (() => void)[] = [];
  readonly #newcomers = new Set<Duplex>();
  readonly #lines: RepeatedLines;

  constructor(options: JoinServerOptions) {
    this.#options = options;
    this.#lines = new RepeatedLines(options);
    const { transport } = options;
    try {
      this.#withdrawals.push(
        transport.handle(protocols.join, { onStream: (stream) => this.#serve(stream, (message) => ({ message })) }),
      );
      for (const protocol of [protocols.namedJoin, protocols.dialledJoin])
        this.#withdrawals.push(
          transport.handle(protocol, { onStream: (stream) => this.#serve(stream, decodeNamedRequest) }),
        );
      this.#withdrawals.push(
        transport.handle(protocols.admit, { onRequest: (payload) => this.#admitForwarded(payload) }),
      );
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  stop(): void {
    for (const withdraw of this.#withdrawals) withdraw();
    for (const stream of this.#newcomers) stream.abort();
  }

  async #serve(stream: Duplex, decode: Decode): Promise<void> {
    const { clock } = this.#options;
    // Peers that send nothing are disconnected.
    const cancel = clock.schedule(admissionTimeoutMs, () => stream.abort());
    const isCrowded = this.#newcomers.size >= maxNewcomers;
    this.#newcomers.add(stream);
    try {
      // Above the limit requests are refused unread, which frees the connection at once.
      if (isCrowded) await stream.send(encodeJoinAnswer({ unavailable: true }));
      else await this.#answer(stream, decode);
      await stream.close();
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#lines.write("warn", "join connection broke off", stream.peer, { peer: stream.peer, reason });
      stream.abort();
    } finally {
      this.#newcomers.delete(stream);
      cancel();
    }
  }

  /** One request, one answer; without a request there is no answer. */
  async #answer(stream: Duplex, decode: Decode): Promise<void> {
    for await (const message of stream.receive()) {
      await stream.send(
        await this.#admitAnywhere(message, stream, decode).catch((error: unknown) => this.#refuse(stream, error)),
      );
      return;
    }
  }

  /** The answer to a failed request says only whether to retry. */
  #refuse(stream: Duplex, error: unknown): Uint8Array {
    const final = isFabricError(error, ...finalCodes) && !error.retryable;
    const reason = error instanceof Error ? error.message : String(error);
    const what = final ? "join refused" : "join not possible now";
    const kind = isFabricError(error) ? error.code : "";
    this.#lines.write("warn", what, stream.peer, { peer: stream.peer, reason }, kind);
    return encodeJoinAnswer(final ? { refused: true } : { unavailable: true });
  }

  async #admitAnywhere(bytes: Uint8Array, stream: Duplex, decode: Decode): Promise<Uint8Array> {
    const { consensus, transport } = this.#options;
    if (bytes.length > maxRequestBytes) throw new JoinRefusedError(`a request of ${bytes.length} bytes`);
    const named = decode(bytes);
    const request = decodeJoinRequest(named.message);
    if (request.node !== stream.peer) throw new JoinRefusedError(`it claims to be ${shortId(request.node)}`);
    const { channelBinding } = stream;
    return askLeader(
      { consensus, transport, leader: () => consensus.status().leader },
      {
        protocol: protocols.admit,
        payload: encodeCanonical({ ...named, channelBinding }),
        decode: (answer) => answer,
        onLeader: () => this.#admit(request, channelBinding, named),
        timeoutMs: admissionTimeoutMs,
      },
    );
  }

  async #admitForwarded(payload: Uint8Array): Promise<Uint8Array> {
    const fields = (decodeCanonical(payload, "admit") ?? {}) as Record<string, unknown>;
    const { message, channelBinding } = fields;
    if (!(message instanceof Uint8Array)) throw new InvalidValueError("admit.message", message, "bytes");
    if (!(channelBinding instanceof Uint8Array))
      throw new InvalidValueError("admit.channelBinding", channelBinding, "bytes");
    return this.#admit(decodeJoinRequest(message), channelBinding, {
      name: fields["name"] === undefined ? undefined : parseNodeName(fields["name"], "admit.name"),
      dialBack: parseDialBack(fields["dialBack"], "admit.dialBack"),
    });
  }

  /** On the leader: checks the proof, commits the admission, has it sealed, and shows the newcomer the way. */
  async #admit(request: JoinRequest, channelBinding: Uint8Array, wishes: Wishes): Promise<Uint8Array> {
    const { genesis, machine, formationView, logger } = this.#options;
    const { name } = wishes;
    this.#checkProof(request, channelBinding, genesis.clusterId);
    const tooOld = this.#refuseOldRelease(request, name);
    if (tooOld !== undefined) return tooOld;
    // After the proof, so that no stranger can make a member connect anywhere.
    const notReached = await this.#dialBack(request, wishes.dialBack);
    if (notReached.length > 0) return encodeJoinAnswer({ notReached });
    try {
      await this.#commit(request, name);
    } catch (error) {
      if (!isFabricError(error, "CLUSTER_NAME_TAKEN")) throw error;
      const { message: reason, retryable } = error;
      const what = retryable ? "join not possible now" : "join refused";
      this.#lines.write("warn", what, request.node, { peer: request.node, reason }, error.code);
      return encodeJoinAnswer({ nameTaken: reason, retryable });
    }
    await this.#sealUpTo(machine.formation.state?.head.height ?? 0);
    logger.info("node joined", { node: shortId(request.node), name, addresses: request.addresses });
    return encodeJoinAnswer({
      genesis: genesis.bytes,
      chain: await formationView.condensed(),
      peers: this.#peers(),
      ...(name === undefined ? {} : { isNamed: true }),
    });
  }

  /** Returns the answer to a newcomer whose release is older than the cluster. */
  #refuseOldRelease({ node, version }: JoinRequest, name: string | undefined): Uint8Array | undefined {
    const { machine, release } = this.#options;
    const committed = machine.formation.state?.clusterVersion ?? oldestPeerVersion;
    // A program that embeds the library passes a version of its own, which may be lower.
    const required = Math.min(committed, versionOfRelease(release) ?? committed);
    if ((versionOfRelease(version) ?? required) >= required) return undefined;
    const { code, message } = new ReleaseTooOldError("the joining node", required);
    const reason = `${code}: ${message}`;
    this.#lines.write("warn", "join refused", node, { peer: node, reason }, code);
    // Old releases show the reason of no other refusal, and only those that ask for a name know this one.
    return encodeJoinAnswer(name === undefined ? { refused: true } : { nameTaken: reason, retryable: false });
  }

  /** The failures for which the newcomer is refused. */
  async #dialBack(
    { node, addresses, tokenId }: JoinRequest,
    wish: DialBack | undefined,
  ): Promise<readonly DialFailure[]> {
    const { identify, store, formationView } = this.#options;
    // A node that is admitted already only asks for the answer that it has lost.
    if (wish === undefined || identify === undefined || formationView.isKnown(node)) return [];
    if (wish === "unlimited" && readToken(store, tokenId)?.limitedTo !== undefined) return [];
    const failures = await dialBack(identify, node, addresses);
    if (failures.length > 0)
      this.#lines.write("warn", "join refused: cannot connect to the node", node, { peer: node, failures });
    return failures;
  }

  async #commit(request: JoinRequest, name: string | undefined): Promise<void> {
    const { store, formationView, loop, names, rights } = this.#options;
    const { storeId, generation, zone, version, tokenId, node } = request;
    if (names.isRemoved(node)) throw new NameTakenError(`this node was removed: reset it first. ${toResetService}`);
    const limitedTo = readToken(store, tokenId)?.limitedTo;
    const limits = limitedTo === undefined ? {} : { limitedTo };
    const admission = { storeId, generation, incarnation: 0, zone, version, tokenId, ...limits };
    const reason = `${shortId(node)} was let in by token ${tokenId.slice(0, 8)}`;
    const admit = async (): Promise<void> => {
      if (formationView.isKnown(node)) return;
      const transitions = [{ verb: "admit", node, admission }] as const;
      // The state machine would refuse a removed key too, but only after the attempt has taken an entry of the log.
      const check = (): void => void stepsOf(formationView.formation(), transitions, 0);
      await loop.commitAfterOthers(transitions, reason, { check });
    };
    // Before the admission, so that the node is restricted from its first moment.
    if (limitedTo !== undefined && !formationView.isKnown(node)) await rights.enforce();
    await (name === undefined ? admit() : names.admit({ node, name, ...limits }, admit));
  }

  /** Seals the chain up to a height, retrying while voters are unavailable. */
  async #sealUpTo(height: number): Promise<void> {
    const { sealer, clock } = this.#options;
    const timeout = () => new JoinRefusedError("its admission is not sealed yet", { retryable: true });
    await withDeadline(clock, sealTimeoutMs, timeout, (signal) => sealer.sealUpTo(height, { signal }));
  }

  #checkProof(request: JoinRequest, channelBinding: Uint8Array, clusterId: ClusterId): void {
    const { attestor, store, machine, loop } = this.#options;
    if (request.clusterId !== clusterId) throw new JoinRefusedError(`its token is of cluster ${request.clusterId}`);
    const record = readToken(store, request.tokenId);
    const fault = tokenFault(record, loop.nowMs(machine.formation.state?.timeMs ?? 0));
    // A node that the token has admitted already may ask again: the first answer may have been lost.
    const known = this.#options.formationView.isKnown(request.node);
    if (record === undefined || (fault !== undefined && !known))
      throw new JoinRefusedError(fault ?? "the token is unknown");
    if (!attestor.checkTokenProof(record, clusterId, channelBinding, request.node, request.proof)) {
      throw new JoinRefusedError("the proof does not fit the token and this connection");
    }
  }

  #peers(): readonly { readonly id: Genesis["founder"]; readonly addresses: readonly string[] }[] {
    return [...this.#options.membership.view().members.values()]
      .filter((member) => member.status === "alive" && member.addresses.length > 0)
      .map(({ id, addresses }) => ({ id, addresses: addresses.slice(0, 16) }));
  }
}
