import type { NodeId } from "../ids.ts";
import type { Address } from "./transport.ts";

/** A possible address of a node. It is not trusted: the node proves its key when it is dialled. */
export interface AddressHint {
  /** The source, for logs and limits: `static`, `dns`, `mdns` or `dht`. */
  readonly source: string;
  /** The claimed node id, if known. */
  readonly id?: NodeId;
  /** At least one. */
  readonly addresses: readonly Address[];
}

/**
 * An untrusted source of addresses of other nodes.
 *
 * It searches as long as it runs, so that separated groups find each other, with pauses that grow without results and differ between nodes. Failed
 * lookups are logged and retried. Input from outside is limited in size and number.
 */
export interface Discovery extends AsyncDisposable {
  /** The source's name in logs. */
  readonly name: string;
  /** Starts discovery. Rejects on permanent errors, such as an address in use. A second start does nothing. */
  start(): Promise<void>;
  /**
   * Every hint as it is found, starting with those found before, until `signal` aborts or the source shuts down.
   *
   * A hint that is found again is yielded again, because that confirms it. Bounded: a slow consumer gets only the last hint about each node.
   */
  hints(options: { readonly signal: AbortSignal }): AsyncIterable<AddressHint>;
  /** Stops discovery and ends every stream. Idempotent. */
  shutdown(): Promise<void>;
}
