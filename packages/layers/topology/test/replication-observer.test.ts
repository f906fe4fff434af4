import { prescribedHomelab, type Generation, type LogIndex, type NodeId, type Term } from "@revoada/fabric";
import { cluster3mnw } from "@revoada/topology";
import { FormationModel, modelNode } from "@revoada/topology/testing";
import { expect, test } from "vitest";
import { defaultReactorLimits } from "../src/reactor/limits.ts";
import { ReplicationObserver, type ReplicationStatus } from "../src/reactor/replication-observer.ts";
import { isCaughtUp } from "../src/reactor/situation.ts";

const a = modelNode(1);
const b = modelNode(2);
const strategy = prescribedHomelab();
const { formation } = new FormationModel({ topology: cluster3mnw(), strategy });
const commitIndex = 1_000_000;
const near = commitIndex - defaultReactorLimits.trailingEntries;

function statusOf(term: number, matches: Readonly<Record<string, number>>): ReplicationStatus {
  return {
    term: term as Term,
    commitIndex: commitIndex as LogIndex,
    configuration: { voters: [], learners: [], generation: 0 as Generation },
    progress: new Map(
      Object.entries(matches).map(([id, matchIndex]) => [
        id as NodeId,
        { matchIndex: matchIndex as LogIndex, silentMs: 0 },
      ]),
    ),
    quorum: true,
    quorumSinceMs: 5,
  };
}

test("a replica counts as behind for as long as it has been without a break, in this term", () => {
  const observer = new ReplicationObserver();
  const behind = (nowMs: number, term: number, matches: Readonly<Record<string, number>>): unknown => [
    ...(observer.observe(statusOf(term, matches), formation, strategy, nowMs).behindMs ?? []),
  ];
  expect(behind(0, 1, { [a]: near, [b]: near - 1 })).toEqual([[b, 0]]);
  expect(behind(700, 1, { [a]: near, [b]: near - 1 })).toEqual([[b, 700]]);
  expect(behind(700, 1, { [a]: near, [b]: near })).toEqual([]);
  expect(behind(800, 1, { [a]: near, [b]: 5 })).toEqual([[b, 0]]);
  expect(behind(900, 2, { [a]: near, [b]: 5 })).toEqual([[b, 0]]);
  expect(behind(1000, 2, { [a]: near })).toEqual([]);
});

test("a replica that has acknowledged nothing is behind even in a short log", () => {
  const status = { ...statusOf(1, { [a]: 1, [b]: 0 }), commitIndex: 20 as LogIndex };
  const replication = new ReplicationObserver().observe(status, formation, strategy, 0);
  expect(replication.behindMs).toEqual(new Map([[b, 0]]));
  const observation = { replication, leader: modelNode(3) } as Parameters<typeof isCaughtUp>[1];
  expect([a, b].map((id) => isCaughtUp(id, observation, defaultReactorLimits))).toEqual([true, false]);
});
