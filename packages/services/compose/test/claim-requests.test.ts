import { setImmediate } from "node:timers/promises";
import type { ClusterClient } from "@revoada/compose/deploy";
import { virtualClock } from "@revoada/fabric/memory";
import { messageOf } from "@revoada/utils";
import {
  type PersistentVolumeClaim,
  requestStateAnnotation,
  sizeLimitAnnotation,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { adjust } from "../src/deploy/data/claim-requests.ts";
import { callerWith } from "./callers.ts";

const claimWith = (annotations: Readonly<Record<string, string>>): PersistentVolumeClaim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data", annotations },
});

test.for([
  [100, "set"],
  [Infinity, "the leader does not answer"],
] as const)("a new limit whose leader says nothing for %d s: %s", async ([seconds, expected]) => {
  const clock = virtualClock();
  const answeredMs = clock.monotonicMs() + 1000 * seconds;
  const call = async () =>
    claimWith(clock.monotonicMs() < answeredMs ? { [requestStateAnnotation]: '{"phase":"asked"}' } : {});
  const api = apiOf({ client: { call } as unknown as ClusterClient, name: "shop", caller: callerWith() });
  api.clock = clock;
  const result: { text?: string } = {};
  adjust(api, claimWith({ [sizeLimitAnnotation]: "20Gi" }), claimWith({})).then(
    () => (result.text = "set"),
    (error: unknown) => (result.text = messageOf(error)),
  );
  while (result.text === undefined) {
    clock.advance(1000);
    await setImmediate();
  }
  expect(result.text).toContain(expected);
});
