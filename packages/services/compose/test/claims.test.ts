import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import {
  guardsFeature,
  maxLossAnnotation,
  type PersistentVolumeClaim,
  sizeLimitAnnotation,
  standbyFeature,
} from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { readStorageFacts } from "../src/deploy/deployment/storage-checks.ts";
import { ownClass } from "../src/storage/claims.ts";
import type { ClusterFacts, Flags, Translation } from "../src/types.ts";
import { callerWith } from "./callers.ts";
import { after, allOf, convert, podOf, refusals, volume, warningsOf } from "./projects.ts";

const app = { web: { volumes: [volume("rows"), volume("media", "/media")] } };
const empty = { claims: [] };
const up = (flags: Flags = {}, cluster: ClusterFacts = empty) => convert(app, { flags, cluster });
const claimsOf = (translation: Translation): readonly PersistentVolumeClaim[] => after(translation).claims;
const classesOf = (translation: Translation) => claimsOf(translation).map(({ spec }) => spec?.storageClassName);
const wishOf = (translation: Translation) => claimsOf(translation)[0]?.metadata.annotations;

/** A project whose claim has this class, and 5Gi. */
function onClass(storageClassName: string): ClusterFacts {
  const { record, claims } = after(up());
  const spec = { storageClassName, volumeName: "pvc-1", resources: { requests: { storage: "5Gi" } } };
  return { record, claims: claims.map((claim) => ({ ...claim, spec })) };
}

describe("a new project", () => {
  test("gets standby volumes without a limit or a maxLoss, which may fall back to local ones", () => {
    const plain = up();
    expect([classesOf(plain), wishOf(plain), plain.warnings]).toEqual([["compose"], undefined, []]);
    expect(allOf(plain, "StorageClass")).toEqual([ownClass]);
    expect(up({ volume: ["media:size=1Ti"] }).mayBeLocal).toEqual(["data", "data-media"]);
  });

  test.each([{ maxLoss: "1m" }, { history: "true" }, { storageClass: "compose" }])("with %o must get one", (flags) => {
    expect(up(flags).mayBeLocal).toEqual([]);
    expect(refusals(app, { flags, cluster: { ...empty, whyNoPools: "no Btrfs" } })).toContain("cannot apply: no Btrfs");
  });

  test("opts all its claims out with local-path, and stays so", () => {
    const first = up({ storageClass: "local-path", volume: ["media:size=1Ti"] });
    expect([classesOf(first), allOf(first, "StorageClass")]).toEqual([["local-path", "local-path"], []]);
    expect(up({}, after(first)).conversions).toEqual([]);
    expect(up({ storageClass: "none" }, after(first)).conversions).toHaveLength(2);
  });

  test.each([
    [{ ...empty, whyNoPools: "no Btrfs" }, "has no copy and no history: no Btrfs"],
    [{ ...empty, defaultClass: "nas" }, "gets the cluster's default class nas"],
    [undefined, "pass --storage-class compose"],
  ])("leaves its class to the cluster %o, and says why", (cluster, warning) => {
    const result = convert(app, { cluster });
    expect([classesOf(result), allOf(result, "StorageClass")]).toEqual([[undefined], []]);
    expect(warningsOf(result)).toContain(warning);
  });
});

test("size and max-loss are set, lowered and removed without a change of the pods or the claim's spec", () => {
  let last = up();
  for (const [size, maxLoss, wish] of [
    ["2Gi", "1m", { [sizeLimitAnnotation]: "2Gi", [maxLossAnnotation]: "60s" }],
    ["1Gi", "5m", { [sizeLimitAnnotation]: "1Gi", [maxLossAnnotation]: "300s" }],
    ["none", "none", undefined],
  ] as const) {
    const next = up({ size, maxLoss }, after(last));
    expect([wishOf(next), next.conversions]).toEqual([wish, []]);
    expect([podOf(next), claimsOf(next)[0]?.spec]).toEqual([podOf(last), claimsOf(last)[0]?.spec]);
    last = next;
  }
});

describe("an existing claim", () => {
  test.each([
    ["local-path", {}, undefined],
    ["local-path", { size: "100Mi", maxLoss: "1m" }, "max-loss"],
    ["compose-history", { history: "true" }, undefined],
    ["compose-standby-60s", { size: "1Gi", maxLoss: "1m" }, undefined],
    ["compose-standby-60s", { maxLoss: "5m" }, "max-loss"],
  ])("of the class %s with %o is converted, which %s demands", (className, flags: Flags, setting) => {
    const result = up(flags, onClass(className));
    expect(result.conversions.map((one) => one.setting)).toEqual([setting]);
    expect(classesOf(result)).toEqual([className]);
    expect(wishOf(result)?.[sizeLimitAnnotation], "the request of 5Gi is no limit").toBe(flags.size);
  });

  test("of an administrator's class stays there", () => {
    expect(up({}, onClass("nas")).conversions).toEqual([]);
  });

  test.each([
    ["local-path", "nas", "class cannot change"],
    ["compose", "local-path", "revoada backup restore --namespace shop --class shop/data=local-path"],
  ])("of the class %s cannot get %s", (className, storageClass, message) => {
    expect(refusals(app, { flags: { storageClass }, cluster: onClass(className) })).toContain(message);
  });

  test("is offered a conversion only to a class that exists", () => {
    const cluster = { ...onClass("compose"), classNames: ["compose", "local-path", "nas"] };
    const answer = (storageClass: string) => refusals(app, { flags: { storageClass }, cluster });
    expect(answer("localpath")).toContain("there is no StorageClass localpath, known: compose, local-path, nas");
    expect(answer("localpath")).not.toContain("volume convert");
    expect(answer("nas")).toContain("revoada volume convert shop/data --class nas");
  });
});

describe("no pool can be had", () => {
  const node = (...declaredFeatures: string[]) =>
    ({ metadata: { name: "attic" }, status: { runtimeHandlers: [{ name: "cri" }], declaredFeatures } }) as never;
  const able = node(guardsFeature, standbyFeature);

  test.each([
    ["beside an older node", [able, node()], [], "upgraded on these nodes first: attic"],
    ["without the service", [node(guardsFeature)], [], "run without standby volumes"],
    ["without the right to create the class", [able], [], "you may not create the StorageClass compose"],
    ["if the class is another", [able], [{ ...ownClass, parameters: {} }], "is not an adjustable class"],
  ])("%s", async (_, nodes, items, why) => {
    const call = async (_path: string, { method }: ApiCall) => {
      if (method === "PATCH") throw new FabricError("KUBERNETES_FORBIDDEN", "denied");
      return { items };
    };
    const api = apiOf({ client: { call } as unknown as ClusterClient, name: "shop", caller: callerWith() });
    expect((await readStorageFacts(api, nodes)).whyNoPools).toContain(why);
  });
});
