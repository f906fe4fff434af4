import type { RunPod } from "@revoada/fabric";
import { expect, test } from "vitest";
import { hostsFile, resolverOf } from "../src/core/sandbox-config.ts";

const pod: RunPod = { id: "1", namespace: "shop", name: "web", ports: [], hostNetwork: false };
const node = { servers: [], searches: [], options: [] };

test.for(["\n", "\r", "\0", "\v", "\u2028", "#", ";"])("a stored text with %j reaches neither file", (separator) => {
  const bad = `x${separator}nameserver`;
  const dns = {
    base: "none",
    servers: [bad, "192.0.2.53"],
    searches: [bad, "lan"],
    options: [`ndots:${bad}`, "rotate"],
  } as const;
  expect(resolverOf({ ...pod, sandbox: { dns } }, { clusterServers: [], node })).toEqual({
    servers: ["192.0.2.53"],
    searches: ["lan"],
    options: ["rotate"],
  });
  const hostAliases = [
    { ip: bad, hostnames: ["db"] },
    { ip: "192.0.2.7", hostnames: [bad, "nas"] },
  ];
  const hosts = hostsFile({ ...pod, sandbox: { hostname: bad, subdomain: bad, hostAliases } }, "10.244.0.2", "");
  expect(hosts.split("\n").slice(3)).toEqual(["10.244.0.2\tweb", "192.0.2.7\tnas", ""]);
});

test("a stored text with blanks keeps its fields", () => {
  const dns = { base: "none", servers: [], searches: [], options: ["ndots:2 rotate"] } as const;
  expect(resolverOf({ ...pod, sandbox: { dns } }, { clusterServers: [], node }).options).toEqual(["ndots:2", "rotate"]);
});
