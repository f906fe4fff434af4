import type { Member } from "../turns.ts";
import type { Access, Verb } from "./clients.ts";

/** A cluster that has started. */
export interface System {
  /** Of its leader. */
  readonly access: Access;
  /** All its server processes. */
  readonly members: readonly Member[];
}

/** One kind of request. */
export interface Operation {
  readonly name: string;
  readonly verb: Verb;
  readonly callers: number;
  /** Requests in one burst. */
  readonly count: number;
  /** Of one turn under lasting load. */
  readonly turnMs: number;
  /** Requests that follow the first burst when builds are compared, which must all do the same work. */
  readonly warmCount: number;
  /** Whether servers go on working after their answer. That is waited for, and counts as CPU time. */
  readonly hasBackgroundWork?: boolean;
  /** The least ratio to the peer's rate: in the first burst, and from then on. */
  readonly aims?: { readonly first?: number; readonly later: number };
}

/** What a suite asks of our daemons. */
export interface OwnPlan {
  /** In the order of a burst. The first writes the objects that the others use. */
  readonly operations: readonly Operation[];
  /** `command` stands for `revoada`. */
  startOurs(stack: AsyncDisposableStack, command: string): Promise<System>;
}

/** What a suite compares with its peer. */
export interface Plan extends OwnPlan {
  /** Under lasting load. */
  readonly rounds: number;
  readonly peerName: string;
  startPeer(stack: AsyncDisposableStack): Promise<System>;
}
