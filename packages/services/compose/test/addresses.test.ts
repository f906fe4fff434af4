import type { Translation } from "@revoada/compose";
import { addressOfAnnotation, type ConfigMap, type Service } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { publishedName } from "../src/names.ts";
import { after, allOf, containerOf, convert, find, podOf, port, refusals, volume, warningsOf } from "./projects.ts";

const data = { volumes: [volume("rows")] };
const top = { volumes: { rows: {} } };
const withSettings = (settings: object) => ({ outline: { "x-revoada": settings } });
const policyOf = (result: Translation) =>
  (find(result, "Service", publishedName) as Service).spec?.externalTrafficPolicy;
const isGathered = (result: Translation, name: string) => podOf(result, name).spec.affinity !== undefined;

/** The cluster after an `up` of the release that had no such key in its record. */
function afterEarlierRelease(result: Translation) {
  const record = after(result).record as ConfigMap;
  const { network: _, ...earlier } = record.data ?? {};
  return { ...after(result), record: { ...record, data: earlier } };
}

test("each replica gets a stable address, up to a limit, and a service in another's pod none", () => {
  const result = convert({
    api: { scale: 2 },
    "api-2": {},
    many: { scale: 500 },
    side: { network_mode: "service:api-2" },
  });
  const owners = allOf(result, "Service").flatMap(({ metadata }) => metadata.annotations?.[addressOfAnnotation] ?? []);
  expect(owners).toEqual(["api", "api", "api-2", ...Array.from({ length: 16 }, () => "many")]);
});

describe("clients' addresses", () => {
  const git = { ports: [port("2222", 22)] };
  const web = { ports: [port("8080", 80)] };
  const spread = { git, web: { ...web, scale: 2 } };

  test.each([
    ["one service", { git }, {}],
    ["its replicas", { git: { ...git, scale: 3 } }, {}],
    ["services beside the claim", { git: { ...git, ...data }, web }, { top }],
    ["services on a named machine", spread, { flags: { node: ["attic"] } }],
  ])("reach %s of a new project, without a change of the pods", (_, services, options) => {
    const result = convert(services, options);
    expect(policyOf(result)).toBe("Local");
    expect(warningsOf(result)).not.toContain("client");
    expect(isGathered(result, "git")).toBe(false);
  });

  test("reach services without data, which are drawn to one machine", () => {
    const result = convert({ git, web, worker: {} });
    expect(policyOf(result)).toBe("Local");
    expect(["git", "web", "worker"].map((name) => isGathered(result, name))).toEqual([true, true, false]);
  });

  test("do not reach services that may part, until an edit joins them", () => {
    const result = convert(spread);
    expect(policyOf(result)).toBe("Cluster");
    expect(warningsOf(result)).toMatch(/private address.*git, web may run on different machines/);
    expect(policyOf(convert({ git }, { cluster: after(result) }))).toBe("Local");
    expect(refusals(spread, withSettings({ "keep-client-address": true }))).toContain("different machines");
  });

  test.each([25, 465, 587, 993])("must reach the mail port %i, whatever the settings say", (number) => {
    const mail = { ports: [port("2525", number)] };
    expect(policyOf(convert({ mail }))).toBe("Local");
    expect(refusals({ mail, web: spread.web })).toMatch(/for mail .* different machines/);
    expect(refusals({ mail }, withSettings({ "keep-client-address": false }))).toContain("for mail");
    const cluster = afterEarlierRelease(convert({ mail }));
    expect(refusals({ mail }, { cluster })).toMatch(/for mail .* earlier release/);
    expect(policyOf(convert({ mail }, { cluster, ...withSettings({ "keep-client-address": true }) }))).toBe("Local");
  });

  test("are not lost by an edit, unless the setting gives them up", () => {
    const cluster = after(convert({ git }));
    expect(refusals(spread, { cluster })).toContain("keep-client-address: false");
    const off = convert(spread, { cluster, ...withSettings({ "keep-client-address": false }) });
    expect([policyOf(off), warningsOf(off)]).toEqual(["Cluster", ""]);
    expect(policyOf(convert(spread, { cluster: after(off) }))).toBe("Cluster");
  });

  test("reach a project of an earlier release only once it asks", () => {
    const next = convert({ git, web }, { cluster: afterEarlierRelease(convert({ git, web })) });
    const later = convert({ git, web }, { cluster: after(next) });
    for (const result of [next, later]) {
      expect([policyOf(result), isGathered(result, "git")]).toEqual(["Cluster", false]);
      expect(warningsOf(result)).toContain("an earlier release made this project");
    }
    const asked = convert({ git, web }, { cluster: after(later), ...withSettings({ "keep-client-address": true }) });
    expect(policyOf(asked)).toBe("Local");
  });
});

describe("a service in the host's network", () => {
  const proxy = { network_mode: "host" };
  const web = { ports: [port("8080", 80, { host_ip: "127.0.0.1" })] };

  test("gets the others' fixed ports on loopback, and a private one stays private", () => {
    const broker = { ports: [port("1883", 1883), port("", 9001), port("53", 53, { host_ip: "192.0.2.1" })] };
    const result = convert({ proxy, web, broker });
    expect(containerOf(result).ports).toEqual([
      { containerPort: 80, protocol: "TCP", hostIP: "127.0.0.1", hostPort: 8080 },
    ]);
    expect(containerOf(result, "broker").ports).toEqual([
      { name: expect.any(String), containerPort: 1883, protocol: "TCP", hostIP: "127.0.0.1", hostPort: 1883 },
      { name: expect.any(String), containerPort: 9001, protocol: "TCP" },
    ]);
    expect(result.ports.map(({ service }) => service)).toEqual(["broker", "broker"]);
    expect(find(result, "NetworkPolicy", "web")).toHaveProperty("spec.ingress.length", 1);
    expect(["proxy", "web", "broker"].map((name) => isGathered(result, name))).toEqual([true, true, true]);
  });

  test("is the only reason for such ports, and the setting turns them off", () => {
    expect(containerOf(convert({ web })).ports).toBeUndefined();
    expect(containerOf(convert({ proxy, web }, withSettings({ "loopback-ports": false }))).ports).toBeUndefined();
  });

  test("is refused if it may run elsewhere, or a port cannot be had", () => {
    const services = { proxy: { ...proxy, platform: "linux/arm64" }, web: { ...web, ...data } };
    expect(refusals(services, { top })).toMatch(/proxy would not reach web at 127.0.0.1:8080.*--node/);
    const pinned = { top, flags: { node: ["attic"] } };
    expect(refusals(services, pinned)).toBe("");
    expect(refusals({ proxy, web: { ...web, scale: 2 } }, pinned)).toContain("two pods");
    expect(refusals({ proxy, web, other: web })).toContain("has it too");
    expect(refusals({ proxy, web: { ports: [...web.ports, port("8081", 80)] } })).toContain("only one");
  });

  test("of an earlier release's project changes no pod until it asks", () => {
    const cluster = afterEarlierRelease(convert({ proxy, web }));
    const result = convert({ proxy, web }, { cluster });
    expect([containerOf(result).ports, isGathered(result, "web")]).toEqual([undefined, false]);
    expect(warningsOf(result)).toContain("proxy would not reach web at 127.0.0.1:8080");
    const asked = convert({ proxy, web }, { cluster, ...withSettings({ "loopback-ports": true }) });
    expect(containerOf(asked).ports).toHaveLength(1);
  });
});
