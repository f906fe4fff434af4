import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pathOf } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { ContainerCluster } from "./container-cluster.ts";
import { Pebble, pebblePrograms } from "./pebble.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = [...pebblePrograms, "newer-lego", "newer-pebble"].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: renewals by ARI ${obstacle}\n`);

const ingressIn = (namespace: string, host: string) => `{ apiVersion: networking.k8s.io/v1, kind: Ingress,
  metadata: { name: web, namespace: ${namespace}, annotations: { kubernetes.io/tls-acme: "true" } },
  spec: { rules: [{ host: "${host}" }], tls: [{ hosts: ["${host}"], secretName: web-tls }] } }`;

// One machine with only loopback. Its lego and its authority both have ARI.
describe.skipIf(obstacle !== undefined)("renewals by the authority's information", () => {
  let cluster: ContainerCluster;
  let pebble: Pebble;
  const revoada = (verb: string, ...words: readonly string[]) => cluster.revoada("router", verb, ...words);
  /** Also makes the master ask the authority again. */
  const enable = (user = "owner") => {
    const flags = pebble.flags.map((flag) => flag.replace("owner@", `${user}@`));
    return revoada("https", "enable", ...flags, ...pebble.dnsFlags);
  };
  const log = () => cluster.node("router").log();
  const replacements = () => pebble.log.match(/is a replacement of/g)?.length ?? 0;

  function file(name: string, text: string): string {
    writeFileSync(join(cluster.directory, name), text);
    return join(cluster.directory, name);
  }

  async function secretIn(namespace: string) {
    const printed = await revoada("get", "secret", "web-tls", "-n", namespace, "-o", "json");
    const read = (name: string) => atob(new RegExp(`"tls.${name}": *"(.*?)"`).exec(printed)?.[1] ?? "");
    return { certificate: new X509Certificate(read("crt")), key: read("key") };
  }

  /** Resolves once the master has asked the authority about the host's certificate. */
  async function advised(namespace: string, host: string): ReturnType<typeof secretIn> {
    await revoada("apply", "-f", file("ingress.yaml", ingressIn(namespace, host)));
    await eventually(() => expect(log()).toMatch(new RegExp(`${namespace}/web-tls.*suggested when to renew`)));
    return secretIn(namespace);
  }

  const replacedIn = (namespace: string, { serialNumber }: X509Certificate) =>
    eventually(async () => {
      const secret = await secretIn(namespace);
      expect(secret.certificate.serialNumber).not.toBe(serialNumber);
      return secret;
    });

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      file("resolv.conf", "nameserver 127.0.0.1\n");
      await cluster.router.powerOn();
      for (const name of ["lego", "pebble"])
        await cluster.router.run("mount", "--bind", pathOf(`newer-${name}`), pathOf(name));
      await cluster.up("router", "--bootstrap", "--topology=solo", "--strategy=solo", "--listen", "127.0.0.1:7400");
      await cluster.ready("router");
      pebble = await Pebble.start(cluster.router, "127.0.0.1", "127.0.0.1");
      await enable();
    },
    logs: () => ({ ...cluster.nodeLogs(), pebble: pebble?.log ?? "" }),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("a revoked wildcard is replaced, with a new key, by an order that names it", async () => {
    const first = await advised("default", "*.example.org");
    await pebble.revoke(first.certificate, first.key);
    await enable();
    expect((await replacedIn("default", first.certificate)).key).not.toBe(first.key);
    // Pebble 2.6 does not find one in 256 serial numbers: those that need a leading zero.
    expect(replacements()).toBe(/^[89A-F]/.test(first.certificate.serialNumber) ? 0 : 1);
  });

  test("a certificate that the authority does not let another account replace gets a plain order", async () => {
    const { certificate, key } = await advised("kube-public", "shop.example.net");
    await pebble.revoke(certificate, key);
    const before = replacements();
    await enable("other");
    await replacedIn("kube-public", certificate);
    expect(replacements()).toBe(before);
    expect(log()).not.toContain("no certificate was issued");
  });
});
