import type { Connection, Ed25519PrivateKey, Stream } from "@libp2p/interface";
import { lpStream } from "@libp2p/utils";
import { InvalidValueError, type Address } from "@revoada/fabric";
import {
  decodePeerRecord,
  encodeBody,
  encodePeerRecord,
  maxPeerRecordBytes,
  messageOf,
  type PeerRecord,
} from "./core/peer-record.ts";
import { keyOf, nodeIdOf, nodeIdOfKey } from "./keys.ts";

/** Both sides send their addresses: one message each, the dialler first. */
export const peerRecordProtocol = "/revoada/whereabouts/1";

/** One node's side of the address exchange. */
export class Exchange {
  readonly #privateKey: Ed25519PrivateKey;
  readonly #context: Uint8Array;
  readonly #addresses: () => readonly Address[];

  constructor(privateKey: Ed25519PrivateKey, context: Uint8Array, addresses: () => readonly Address[]) {
    this.#privateKey = privateKey;
    this.#context = context;
    this.#addresses = addresses;
  }

  /** Sends this node's addresses to a peer and returns the peer's. Rejects if the answer is invalid or late. */
  async ask(connection: Connection, signal: AbortSignal): Promise<PeerRecord> {
    const stream = await connection.newStream(peerRecordProtocol, { signal });
    return this.#exchange(stream, connection, signal, true);
  }

  /** Receives a peer's addresses and answers with this node's. */
  async answer(stream: Stream, connection: Connection, signal: AbortSignal): Promise<PeerRecord> {
    return this.#exchange(stream, connection, signal, false);
  }

  async #exchange(stream: Stream, connection: Connection, signal: AbortSignal, isFirst: boolean): Promise<PeerRecord> {
    const words = lpStream(stream, { maxDataLength: maxPeerRecordBytes, maxBufferSize: 4 * maxPeerRecordBytes });
    try {
      if (isFirst) await words.write(await this.#own(), { signal });
      const heard = await this.#verify((await words.read({ signal })).subarray(), connection);
      if (!isFirst) await words.write(await this.#own(), { signal });
      await stream.close({ signal });
      return heard;
    } catch (error) {
      stream.abort(error instanceof Error ? error : new Error(String(error)));
      throw error;
    }
  }

  async #own(): Promise<Uint8Array> {
    const body = encodeBody({ id: nodeIdOfKey(this.#privateKey.publicKey), addresses: this.#addresses() });
    return encodePeerRecord(body, await this.#privateKey.sign(messageOf(body, this.#context)));
  }

  /** A node may publish only its own addresses, and signs them. */
  async #verify(bytes: Uint8Array, connection: Connection): Promise<PeerRecord> {
    const { record, message, signature } = decodePeerRecord(bytes, this.#context);
    const peer = nodeIdOf(connection.remotePeer);
    if (record.id !== peer) throw new InvalidValueError("record.body.id", record.id, `${peer}`);
    if (!(await keyOf(record.id).verify(message, signature)))
      throw new InvalidValueError("record.signature", signature, "a signature of this node in this group");
    return record;
  }
}
