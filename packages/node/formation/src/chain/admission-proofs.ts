import {
  type Clock,
  type ClusterId,
  type Duplex,
  InvalidValueError,
  type Logger,
  type Messenger,
  type NodeId,
  parseClusterId,
  type Random,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { alignedDelayMs, messageOf, RepeatedLines, unlessAborted } from "@revoada/utils";
import { encodeCanonical, openMessage } from "../codec.ts";
import { withDeadline } from "../deadline.ts";
import { type CommandRefusedError, refusedForNow } from "../errors.ts";
import { protocols } from "../protocols.ts";
import { encodeKnown, takeKnown, type FormationView } from "./formation-view.ts";
import type { KnownUpTo } from "../machine/kept-chain.ts";

export interface ProofOptions {
  readonly transport: Messenger;
  readonly formationView: FormationView;
  readonly clusterId: ClusterId;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** How often this node looks for a member that may not know it. */
  readonly cadenceMs: () => number;
  /** Members of the formation that gossip cannot reach. Some may have been down while other nodes joined. */
  readonly unheard: () => readonly NodeId[];
  /** True if this node should send proofs: only nodes that hold a replica do. */
  readonly shows: () => boolean;
}

/** How long a whole proof may take, and how many are listened to at once. */
const proofTimeoutMs = 10_000;
const maxReceiving = 4;
const maxMessageBytes = 1024;
const maxStretchBytes = 4 * 1024 * 1024;

/**
 * Admission proofs: a node shows a peer that does not know its key the sealed chain that admits it.
 *
 * A node that was away follows the chain by asking members that it knows. If all of them are gone, or the present members joined later, it would
 * refuse every connection for good. So nodes with a replica look for members that gossip does not hear and send them the chain on the channel for
 * strangers. The receiver trusts the seals, each signed by a majority of the voters before it, and not the sender. Removed nodes are sent nothing.
 */
export class AdmissionProofs {
  readonly #options: ProofOptions;
  readonly #withdraw: () => void;
  readonly #streams = new Set<Duplex>();
  readonly #lines: RepeatedLines;
  #receiving = 0;
  #cancel: (() => void) | undefined;
  #stopped = false;

  constructor(options: ProofOptions) {
    this.#options = options;
    this.#lines = new RepeatedLines(options);
    this.#withdraw = options.transport.handle(protocols.proof, { onStream: (stream) => this.#accept(stream) });
    this.#schedule();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    this.#withdraw();
    for (const stream of this.#streams) stream.abort();
  }

  /** Sends one node the chain. Resolves with the number of stretches that it took: 0 where it knew this node or wanted none. */
  async show(peer: NodeId): Promise<number> {
    const { transport, formationView, clusterId, clock } = this.#options;
    return withDeadline(clock, proofTimeoutMs, timedOut, async (signal) => {
      const stream = await transport.open(peer, protocols.proof, { signal });
      return await this.#within(stream, signal, async () => {
        let shown = 0;
        await stream.send(encodeCanonical({ version: 1, clusterId }));
        for await (const message of stream.receive()) {
          const stretch = formationView.prove(knownOf(message));
          await stream.send(stretch);
          // An empty list of blocks and seals encodes as one byte and marks the end.
          if (stretch.length <= 1) break;
          shown += 1;
        }
        await stream.close();
        return shown;
      });
    });
  }

  async #within<T>(stream: Duplex, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    this.#streams.add(stream);
    try {
      return await unlessAborted(work(), signal);
    } catch (error) {
      stream.abort(error);
      throw error;
    } finally {
      this.#streams.delete(stream);
    }
  }

  async #accept(stream: Duplex): Promise<void> {
    const { clock, formationView } = this.#options;
    // A known peer can be asked instead.
    if (this.#stopped || this.#receiving >= maxReceiving || formationView.isKnown(stream.peer)) {
      await stream.close();
      return;
    }
    this.#receiving += 1;
    try {
      await withDeadline(clock, proofTimeoutMs, timedOut, (signal) =>
        this.#within(stream, signal, () => this.#receive(stream)),
      );
    } catch (error) {
      const reason = messageOf(error);
      const fields = { peer: shortId(stream.peer), reason };
      this.#lines.write("warn", "invalid admission proof", stream.peer, fields);
    } finally {
      this.#receiving -= 1;
    }
  }

  async #receive(stream: Duplex): Promise<void> {
    const { formationView, clusterId, logger } = this.#options;
    let greeted = false;
    for await (const message of stream.receive()) {
      if (greeted) {
        if (message.length <= 1) break;
        if (message.length > maxStretchBytes)
          throw new InvalidValueError("proof", message.length, `at most ${maxStretchBytes} bytes at once`);
        formationView.takeShown(message);
      } else {
        checkGreeting(message, clusterId);
        greeted = true;
      }
      if (formationView.isKnown(stream.peer)) {
        logger.info("peer proved its admission", { peer: shortId(stream.peer) });
        break;
      }
      await stream.send(encodeKnown(await formationView.proven(), { version: 1 }));
    }
    await stream.close();
  }

  #schedule(): void {
    const { clock, cadenceMs, logger } = this.#options;
    this.#cancel = clock.schedule(alignedDelayMs(cadenceMs(), clock), () => {
      this.#sendNext()
        .catch((error: unknown) => logger.debug("admission proof not sent", { error }))
        .finally(() => {
          if (!this.#stopped) this.#schedule();
        });
    });
  }

  async #sendNext(): Promise<void> {
    const { shows, unheard, random, logger } = this.#options;
    if (!shows()) return;
    const peers = unheard();
    const peer = peers[random.uint32() % Math.max(peers.length, 1)];
    if (peer === undefined) return;
    const stretches = await this.show(peer);
    if (stretches > 0) logger.info("sent an admission proof", { peer: shortId(peer), stretches });
  }
}

function timedOut(): CommandRefusedError {
  return refusedForNow("CHAIN_PROOF_TIMEOUT", `an admission proof took more than ${proofTimeoutMs} ms`);
}

function knownOf(message: Uint8Array): KnownUpTo {
  if (message.length > maxMessageBytes)
    throw new InvalidValueError("proof", message.length, `${maxMessageBytes} bytes`);
  const fields = openMessage(message, "proof");
  const known = takeKnown(fields);
  fields.finish();
  return known;
}

function checkGreeting(message: Uint8Array, clusterId: ClusterId): void {
  if (message.length > maxMessageBytes)
    throw new InvalidValueError("proof", message.length, `${maxMessageBytes} bytes`);
  const fields = openMessage(message, "proof");
  const theirs = parseClusterId(fields.take("clusterId"), "proof.clusterId");
  fields.finish();
  if (theirs !== clusterId) throw new InvalidValueError("proof.clusterId", theirs, `cluster ${shortId(clusterId)}`);
}
