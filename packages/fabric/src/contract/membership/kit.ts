import type { NodeId } from "../../ids.ts";
import type { Member, Membership, MembershipChange, MemberStatus } from "../../seams/membership.ts";
import { BackgroundReader } from "../background-reader.ts";
import { type ContractTime, ContractViolation } from "../case.ts";

/** Five nodes, started and able to find each other. */
export interface MembershipFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** The ids of the five nodes. */
  readonly ids: readonly NodeId[];
  /** A node's current membership instance. */
  member(id: NodeId): Membership;
  /** Ends a node's process as SIGKILL does: its host stays, closes its connections and refuses new ones. */
  kill(id: NodeId): Promise<void>;
  /** Silently drops all traffic to and from a node. */
  silence(id: NodeId): void;
  /** Reconnects all silenced nodes. */
  heal(): void;
  /** Starts a killed node, or one that has left, in a newer generation. */
  restart(id: NodeId): Promise<void>;
}

/** A test body over a fixture. */
export type Body = (fixture: MembershipFixture) => Promise<void>;

/** The id of one of the five. */
export function nodeAt({ ids }: MembershipFixture, index: number): NodeId {
  const id = ids[index];
  if (id === undefined) throw new ContractViolation(`the fixture has ${ids.length} nodes, the kit needs ${index + 1}`);
  return id;
}

/** How one node sees another; undefined if it does not know it. */
export function seenBy(fixture: MembershipFixture, observer: NodeId, subject: NodeId): Member | undefined {
  return fixture.member(observer).view().members.get(subject);
}

/** The status that one node gives another. */
export function statusOf(fixture: MembershipFixture, observer: NodeId, subject: NodeId): MemberStatus | undefined {
  return seenBy(fixture, observer, subject)?.status;
}

/** Waits until each of `observers` gives `subject` this status. */
export function untilStatus(
  fixture: MembershipFixture,
  observers: readonly NodeId[],
  subject: NodeId,
  status: MemberStatus,
): Promise<void> {
  return fixture.time.until(() => observers.every((observer) => statusOf(fixture, observer, subject) === status));
}

/** Waits until all nodes see each other as alive. */
export function untilAllAlive(fixture: MembershipFixture, ids: readonly NodeId[] = fixture.ids): Promise<void> {
  return fixture.time.until(() =>
    ids.every((observer) => ids.every((subject) => statusOf(fixture, observer, subject) === "alive")),
  );
}

/** All nodes except one. */
export function othersThan(fixture: MembershipFixture, id: NodeId): readonly NodeId[] {
  return fixture.ids.filter((other) => other !== id);
}

/** A stream of changes that is read in the background until it is stopped. */
export class ChangeReader extends BackgroundReader<MembershipChange> {
  constructor(membership: Membership, time: ContractTime) {
    super(time, (signal) => membership.changes({ signal }));
  }

  /** The statuses reported for a member, in order. */
  statusesOf(id: NodeId): readonly MemberStatus[] {
    return this.items.flatMap((change) =>
      change.type === "changed" && change.member.id === id ? [change.member.status] : [],
    );
  }
}
