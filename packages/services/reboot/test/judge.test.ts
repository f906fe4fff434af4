import type { VolumeRecord } from "@revoada/standby/internal";
import type { Prediction } from "@revoada/what-if";
import { expect, test } from "vitest";
import { downtimeOf, quorumObstacle, volumeObstacle } from "../src/core/judge.ts";

const outage = (kind: string, id: string, reason: string) => ({ kind, id, subject: id, reason, cause: "why" });
const prediction = (voters: readonly string[], outages: readonly object[]) =>
  ({ quorum: { voters }, outages, programs: [{ id: "db" }, { id: "vault" }] }) as unknown as Prediction;

test("the quorum of a single voter is an outage to consent to, and that of three an obstacle", () => {
  const outages = [outage("quorum", "the quorum", "no-quorum")];
  expect(quorumObstacle("a", prediction(["a"], outages))).toBeUndefined();
  expect(downtimeOf(prediction(["a"], outages))).toEqual(["the quorum: why"]);
  expect(quorumObstacle("a", prediction(["a", "b", "c"], outages))).toBe("a reboot of a would cost the quorum: why");
});

test("what only a sudden loss takes down, and what does not run, needs no consent", () => {
  const outages = [
    outage("program", "db", "needs-consent"),
    outage("program", "nightly", "local-volume"),
    outage("volume", "data", "local-volume"),
    outage("backup", "repository", "only-repository"),
    outage("program", "vault", "local-volume"),
  ];
  expect(downtimeOf(prediction(["a", "b", "c"], outages))).toEqual(["vault: why"]);
});

const whole = { node: "b", snapshot: "1" };

test.each<[string, object, string | undefined]>([
  ["a", { standbys: [whole] }, undefined],
  ["b", { standbys: [whole] }, undefined],
  ["a", { standbys: [] }, undefined],
  ["a", { standbys: [{ node: "b" }] }, "has no whole copy but that on a: see revoada volume ls"],
  ["a", { standbys: [{ ...whole, node: "off" }] }, "has no whole copy but that on a: see revoada volume ls"],
  ["b", { standbys: [whole], primary: "off" }, "has no whole copy but that on b: see revoada volume ls"],
  ["b", { standbys: [whole], pendingRollback: {} }, "is being rolled back"],
  ["a", { standbys: [], preparation: { isFilled: false } }, "is being restored"],
  ["c", { standbys: [whole], move: { to: "c" } }, "is being moved"],
  ["c", { standbys: [{ node: "b" }], pendingRollback: {} }, undefined],
])("for a reboot of %s, a volume with %j %s", (name, facts, text) => {
  const record = { claim: { namespace: "n", name: "v" }, primary: "a", isSearching: false, ...facts };
  const obstacle = volumeObstacle(name, record as unknown as VolumeRecord, new Set(["a", "b", "c"]));
  expect(obstacle).toBe(text && `the volume n/v ${text}`);
});
