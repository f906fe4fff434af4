import { mutantsOf } from "@revoada/mutants";
import { DnsServer, type NetworkObject, readServices, ServiceIndex } from "@revoada/pod-network";
import { serviceEnvironment } from "@revoada/pod-network/internal";
import { expect, test } from "vitest";

function objectsOf(name: string): NetworkObject[] {
  const ports = [{ name: "http", protocol: "TCP", port: 80, nodePort: 30_080 }];
  const spec = { type: "LoadBalancer", clusterIP: "10.96.0.20", externalIPs: ["192.0.2.1"], ports };
  const values = {
    Service: {
      spec: { ...spec, loadBalancerSourceRanges: ["192.0.2.0/24"], sessionAffinity: "ClientIP" },
      status: { loadBalancer: { ingress: [{ ip: "192.0.2.2" }] } },
    },
    EndpointSlice: {
      metadata: { labels: { "kubernetes.io/service-name": name } },
      endpoints: [{ addresses: ["10.0.0.1"], hostname: "a", nodeName: "a", conditions: { ready: true } }],
      ports,
    },
    Endpoints: { subsets: [{ addresses: [{ ip: "10.0.0.1" }], ports }] },
  };
  return Object.entries(values).map(([kind, value]) => ({ ref: { kind, namespace: "shop", name }, value }));
}

test("whichever field of a Service or its endpoints is damaged, the pod network serves the others", async () => {
  await using dns = await DnsServer.listen({ host: "127.0.0.1", port: 0 });
  const sound = objectsOf("sound");
  const victims = objectsOf("victim");
  const index = new ServiceIndex();
  for (const object of [...sound, ...victims]) index.replace(undefined, object);
  for (const victim of victims) {
    for (const { change, value } of mutantsOf(victim.value)) {
      const damaged = { ref: victim.ref, value: value() };
      index.replace(victim, damaged);
      const services = index.list();
      dns.update(services, []);
      expect(services[0], change).toEqual(readServices(sound)[0]);
      expect(serviceEnvironment(services, "shop"), change).toHaveProperty("SOUND_SERVICE_PORT", "80");
      index.replace(damaged, victim);
    }
  }
});
