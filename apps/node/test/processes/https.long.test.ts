import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { defaultPodRange } from "@revoada/fabric/internal";
import { eventually, pathOf } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { certificatesOf } from "@revoada/https";
import type { HttpsReport } from "@revoada/https/internal";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName, routerAddress } from "./container-cluster.ts";
import { Pebble, pebblePrograms } from "./pebble.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { buildTraefikImage } from "./traefik-image.ts";

const missing = ["traefik", "kubectl", ...pebblePrograms].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: automatic HTTPS ${obstacle}\n`);

const lifetimeSeconds = 16;
const face = ["--face", "kubernetes?listen=0.0.0.0:6443"];
const redirect = "--entrypoints.web.http.redirections.entrypoint.to=:443";
/** Like ufw after the commands of `revoada doctor`: it admits the pods, and has no rule for the challenge. */
const firewall = `table ip host { chain input { type filter hook input priority 0; ip saddr != ${defaultPodRange} tcp dport 10054 drop; }; }`;
const denyAll = `{ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
  "spec": { "podSelector": {}, "policyTypes": ["Ingress", "Egress"] } }`;
const readMarker = "kubectl --as anna -n kube-public get configmap revoada-https -o jsonpath={.data.challenge}";

// The router is the operator's machine and the authority. `a` runs Traefik and never has lego.
describe.skipIf(obstacle !== undefined)("automatic HTTPS", () => {
  let cluster: ContainerCluster;
  let pebble: Pebble;
  const sh = (script: string) => cluster.router.run("sh", "-ec", `cd; export KUBECONFIG=kubeconfig; ${script}`);
  const enable = (node: NodeName, ...flags: readonly string[]) =>
    cluster.revoada(node, "https", "enable", ...pebble.flags, ...flags);
  const report = async () =>
    (await cluster.ask("a", ({ control }) => control.call("https.status", {}))) as unknown as HttpsReport;
  const ask = (namespace: string, host: string) =>
    sh(
      `kubectl -n ${namespace} create ingress web --rule '${host}/*=web:80,tls=web-tls' --annotation kubernetes.io/tls-acme=true`,
    );
  const statusIn = async (namespace: string) =>
    certificatesOf(JSON.parse(await sh(`kubectl -n ${namespace} get ingress web -o json`)).metadata.annotations)[0];
  const storedCertificate = async () =>
    new X509Certificate(await sh("kubectl get secret web-tls -o 'jsonpath={.data.tls\\.crt}' | base64 -d"));
  const failures = async () =>
    (await cluster.ask("a", (node) => node.status())).problems?.filter(
      (one) => one.subject === "https" && one.failsHealth,
    );

  /** A master looks for lego once a minute, or when an Ingress changes. */
  async function installLego(node: NodeName): Promise<void> {
    await cluster[node].run("umount", pathOf("lego"));
    await eventually(() => sh(`kubectl annotate ingress web --overwrite lego=${node}`));
  }

  /** Waits for a certificate that is issued after the call. */
  async function renewal(): Promise<void> {
    const earliestEndMs = Date.now() + lifetimeSeconds * 1000;
    await eventually(async () => {
      const { notAfter = "" } = (await report()).certificates.find(({ namespace }) => namespace === "default") ?? {};
      expect(Date.parse(notAfter)).toBeGreaterThan(earliestEndMs);
    });
  }

  /** Verifies at the time of issue, since a busy machine may take longer than a certificate lasts. */
  async function visit(host: string): Promise<void> {
    const seconds = Date.parse((await storedCertificate()).validFrom) / 1000;
    await sh(`openssl s_client -connect ${addresses.a}:443 -servername ${host} -verify_hostname ${host} \
      -CAfile ${pebble.rootFile} -attime ${seconds} -verify_return_error </dev/null`);
  }

  async function outage(nextLifetimeSeconds: number): Promise<void> {
    await pebble.stop();
    const message = expect.stringMatching(/default\/web-tls .* is not renewed: cannot reach the authority/);
    await eventually(async () => expect(await failures()).toMatchObject([{ message }]));
    await pebble.serve({ lifetimeSeconds: nextLifetimeSeconds });
    await renewal();
  }

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start(...face);
      const manifest = await cluster.revoada("a", "manifest", "traefik");
      const archive = join(cluster.directory, "traefik.tar");
      buildTraefikImage(archive, manifest);
      await cluster.a.importImage(archive);
      const write = (name: string, text: string) => writeFileSync(join(cluster.router.directory, name), text);
      write("manifest", manifest.replace(/^( +- )--log\.nocolor.*$/m, `$&\n$1${redirect}`));
      write("kubeconfig", await cluster.revoada("a", "kubeconfig"));
      await sh(`grep -e ${redirect} manifest; kubectl apply -f manifest; echo '${denyAll}' | kubectl apply -f -`);
      for (const machine of [cluster.a, cluster.b]) await machine.run("mount", "--bind", "/dev/null", pathOf("lego"));
      for (const machine of [cluster.b, cluster.c]) await machine.run("nft", firewall);
      pebble = await Pebble.start(cluster.router, routerAddress, "", { lifetimeSeconds });
    },
    logs: () => ({ ...cluster.nodeLogs(), pebble: pebble?.log ?? "" }),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("enable names a missing lego, and stays off", async () => {
    await expect(enable("a")).rejects.toThrow("lego is not installed on a. Run there: apt install lego");
    expect(await report()).toEqual({ certificates: [] });
    await expect(sh(readMarker)).rejects.toThrow("Forbidden");
  });

  test("a host without a DNS record costs no order", async () => {
    await ask("default", "shop.example.org");
    expect(await enable("c")).toContain("automatic HTTPS is on");
    expect(await eventually(() => sh(readMarker))).toBe("http-01");
    const message = expect.stringContaining("shop.example.org does not resolve");
    await eventually(async () => expect(await statusIn("default")).toMatchObject({ state: "failing", message }));
    expect(pebble.log).not.toContain("Added order");
  });

  test("HTTP-01 passes a redirect, a policy and a firewall, and another namespace is refused", async () => {
    await sh("kubectl create namespace other");
    await ask("other", "shop.example.org");
    await eventually(() => sh(`curl -sSm 2 http://${addresses.a}`));
    await pebble.resolveTo(addresses.a);
    await cluster.revoada("a", "https", "retry", "shop.example.org");
    await eventually(() => visit("shop.example.org"));
    expect(pebble.log).toContain("Added order");
    expect(await statusIn("other")).toMatchObject({
      state: "refused",
      message: expect.stringContaining("default/web"),
    });
    expect(await sh("kubectl -n other get secrets -o name")).toBe("");
  });

  test("another master renews by HTTP-01 with the same account when the issuer loses power", async () => {
    await cluster.c.powerOff();
    await installLego("b");
    await renewal();
    expect(pebble.log.match(/now \d+ accounts/g)).toEqual(["now 1 accounts"]);
  });

  test("an absent authority fails health, and HTTP-01 goes on when it returns without the account", async () => {
    await cluster.boot("c");
    await cluster.c.run("mount", "--bind", "/dev/null", pathOf("lego"));
    await Promise.all([cluster.up("c", ...face), outage(lifetimeSeconds)]);
  });

  test("DNS-01 gets a wildcard without any address", async () => {
    await pebble.resolveTo("");
    await eventually(() => enable("b", ...pebble.dnsFlags));
    await sh("kubectl delete ingress web -n other; kubectl delete ingress web");
    await ask("default", "*.apps.example.org");
    await eventually(() => visit("any.apps.example.org"));
  });

  test("DNS-01 renews through the loss of the issuer and of the authority", async () => {
    await cluster.ready("a", "b", "c");
    await cluster.b.powerOff();
    await installLego("c");
    await outage(86_400);
    await eventually(() => visit("any.apps.example.org"));
    await eventually(async () => expect(await failures()).toEqual([]));
  });

  test("disable leaves the Secret and nothing else", async () => {
    await cluster.revoada("a", "https", "disable");
    expect(await statusIn("default")).toBeUndefined();
    const kinds = "secrets,configmaps,roles,rolebindings,ingresses,services,endpointslices";
    expect(await sh(`kubectl get ${kinds} -l app.kubernetes.io/managed-by=revoada-https -A -o name`)).toBe(
      "secret/web-tls\n",
    );
    await eventually(async () => expect(await cluster.c.run("ls", join(cluster.c.dataDirectory, "https"))).toBe(""));
  });
});
