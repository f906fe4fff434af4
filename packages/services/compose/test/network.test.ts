import { dnsAliasesAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { publishedName } from "../src/names.ts";
import { allOf, containerOf, convert, find, podOf, port, refusals } from "./projects.ts";

const inNetwork = (name: string) => ({
  podSelector: { matchLabels: { [`network.compose.revoada.dev/${name}`]: "true" } },
});

test("awkward names give distinct Services, which answer to the originals", () => {
  const names = ["my_db", "my-db", "my.db", "1st", publishedName, "a".repeat(70), "a".repeat(71)];
  const services = allOf(convert(Object.fromEntries(names.map((name) => [name, {}]))), "Service");
  expect(services).toHaveLength(2 * names.length);
  for (const { metadata } of services)
    expect(metadata.name).toMatch(/^(?!revoada-published$)[a-z][a-z\d-]{0,61}[a-z\d]$/);
  const named = convert({
    my_db: { container_name: "Rows", networks: { default: { aliases: ["sql"] } } },
    web: { links: ["my_db:pg"] },
  });
  expect(allOf(named, "Service")[0]).toMatchObject({
    metadata: { annotations: { [dnsAliasesAnnotation]: "my_db,rows,sql,pg" } },
    spec: { clusterIP: "None" },
  });
});

test("one load balancer leads each port to its own service", () => {
  const result = convert({
    api: { ports: [port("8080-8089", 80)] },
    web: { ports: [port("8080", 80), port("8080", 80, { host_ip: "::" }), port("8080", 80, { protocol: "udp" })] },
  });
  const [ofApi] = containerOf(result, "api").ports ?? [];
  const [tcp, udp] = containerOf(result).ports ?? [];
  expect(ofApi?.name).not.toBe(tcp?.name);
  expect(find(result, "Service", publishedName)).toMatchObject({
    spec: {
      ports: [
        { port: 8080, targetPort: tcp?.name },
        { port: 8080, protocol: "UDP", targetPort: udp?.name },
        { port: 8081, targetPort: ofApi?.name },
      ],
    },
  });
  expect(refusals({ a: { ports: [port("1", 1)] }, b: { ports: [port("1", 1)] } })).toContain("also published");
});

test.each(["127.0.0.1", "::1", "192.0.2.1"])("a port on %s is open to the service's networks only", (address) => {
  const result = convert({ web: { ports: [port("5432", 5432, { host_ip: address })] } });
  expect(result.ports).toEqual([]);
  expect(find(result, "NetworkPolicy", "web")).toHaveProperty("spec.ingress", [{ from: [inNetwork("default")] }]);
});

test("an internal network leads nowhere else, and none has no peers", () => {
  const services = {
    web: { networks: { front: null, back: null } },
    db: { networks: { back: null } },
    lone: { network_mode: "none" },
  };
  const result = convert(services, { top: { networks: { back: { internal: true } } } });
  expect(podOf(result).metadata?.labels).toMatchObject(inNetwork("back").podSelector.matchLabels);
  expect(find(result, "NetworkPolicy", "web")).toHaveProperty("spec.policyTypes", ["Ingress"]);
  expect(find(result, "NetworkPolicy", "db")).toMatchObject({
    spec: { egress: [{ to: [inNetwork("back")] }, { ports: [{ port: 53 }, { port: 53 }] }] },
  });
  expect(find(result, "NetworkPolicy", "lone")).toHaveProperty("spec", {
    podSelector: expect.anything(),
    policyTypes: ["Ingress", "Egress"],
  });
});

test("a host gets an Ingress with a certificate, which takes over ports 80 and 443", () => {
  const web = { ports: [port("80", 3000), port("443", 443), port("222", 22)] };
  const result = convert({ web }, { flags: { host: ["web=Git.example.org"] } });
  expect(result).toMatchObject({ urls: ["https://git.example.org"], ports: [{ published: 222 }] });
  const ingress = find(result, "Ingress", "web");
  expect(ingress).toMatchObject({
    metadata: { annotations: { "kubernetes.io/tls-acme": "true" } },
    spec: { tls: [{ hosts: ["git.example.org"] }] },
  });
  expect(ingress).toHaveProperty("spec.rules.0.http.paths.0.backend.service", {
    name: "revoada-http-web",
    port: { number: 3000 },
  });
  expect(find(result, "NetworkPolicy", "web")).toHaveProperty("spec.ingress.2.ports", [
    { protocol: "TCP", port: 3000 },
  ]);
  expect(refusals({ web: { expose: ["1", "2"] } }, { flags: { host: ["web=a.org"] } })).toContain(
    "--host web:PORT=a.org",
  );
});
