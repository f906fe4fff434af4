import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pathOf } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import type { HttpsReport } from "@revoada/https/internal";
import { describe, expect, test } from "vitest";
import { ContainerCluster } from "./container-cluster.ts";
import { externalAccount, Pebble, pebblePrograms } from "./pebble.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = pebblePrograms.find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the settings of automatic HTTPS ${obstacle}\n`);

const token = "token-of-the-provider";
const ingress = `{ apiVersion: networking.k8s.io/v1, kind: Ingress,
  metadata: { name: web, namespace: default, annotations: { kubernetes.io/tls-acme: "true" } },
  spec: { rules: [{ host: shop.example.org }], tls: [{ hosts: [shop.example.org], secretName: web-tls }] } }`;

// One machine with only loopback, and an authority that requires an external account.
describe.skipIf(obstacle !== undefined)("the settings of automatic HTTPS", () => {
  let cluster: ContainerCluster;
  let pebble: Pebble;
  const revoada = (verb: string, ...words: readonly string[]) => cluster.revoada("router", verb, ...words);
  const report = async () =>
    (await cluster.ask("router", ({ control }) => control.call("https.status", {}))) as unknown as HttpsReport;
  const becomes = (status: object) =>
    eventually(async () => expect((await report()).certificates).toMatchObject([status]));

  function file(name: string, text: string): string {
    writeFileSync(join(cluster.directory, name), text, { mode: 0o700 });
    return join(cluster.directory, name);
  }

  function enable(variables: string, ...flags: readonly string[]): Promise<string> {
    const all = `\uFEFFLEGO_EAB_KID=${externalAccount.id} # from the authority\r\nLEGO_EAB_HMAC=${externalAccount.key}\r\n${variables}`;
    return revoada("https", "enable", ...pebble.flags, "--variables-file", file("env", all), ...flags);
  }

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      file("resolv.conf", "nameserver 127.0.0.1\n");
      await cluster.router.powerOn();
      await cluster.up("router", "--bootstrap", "--topology=solo", "--strategy=solo", "--listen", "127.0.0.1:7400");
      await cluster.ready("router");
      pebble = await Pebble.start(cluster.router, "127.0.0.1", "127.0.0.1", { requiresExternalAccount: true });
      await revoada("apply", "-f", file("ingress.yaml", ingress));
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("settings that lego or the authority refuses change nothing", async () => {
    const withoutCa = pebble.flags.filter((flag) => !flag.startsWith("--ca-file"));
    await expect(revoada("https", "enable", ...withoutCa)).rejects.toThrow("signed by unknown authority");
    await expect(revoada("https", "enable", ...pebble.flags)).rejects.toThrow("LEGO_EAB_KID");
    await expect(enable("", "--dns=nosuch")).rejects.toThrow(/no DNS provider nosuch.*releases/);
    await expect(enable("", "--dns=cloudflare")).rejects.toThrow(/cloudflare, but was built without it.*releases/);
    await expect(enable("", "--dns=exec")).rejects.toThrow("EXEC_PATH");
    expect(await report()).toEqual({ certificates: [] });
  });

  test("a host that leads to another server costs no order", async () => {
    const server = `http.createServer((_, response) => response.end("parked")).listen(80, "127.0.0.1")`;
    await cluster.router.startService("parked", [process.execPath, "-e", server]);
    await enable("");
    await becomes({ state: "failing", message: expect.stringContaining("answers 200 without the challenge") });
    expect(pebble.log).not.toContain("Added order");
  });

  test("a provider's error is shown, and its credentials are in no message or file", async () => {
    await enable(`EXEC_PATH=/${token}`, "--dns=exec");
    await becomes({ state: "failing", message: expect.stringContaining("<EXEC_PATH>: no such file") });
    const { directory, dataDirectory } = cluster.router;
    const search = cluster.router.run("grep", "-rls", token, dataDirectory, join(directory, "revoada.log"));
    await expect(search).rejects.toMatchObject({ stdout: "" });
  });

  test("a restore turns the service on again, with its account and credentials", async () => {
    const snapshot = join(cluster.directory, "saved.rvds");
    await enable(readFileSync(pebble.variablesFile, "utf8"), "--dns=exec", "--skip-propagation-check");
    await becomes({ state: "issued" });
    await revoada("snapshot", "save", snapshot);
    await revoada("https", "disable");
    await revoada("snapshot", "restore", "--yes", snapshot);
    await revoada("delete", "secret", "web-tls", "-n", "default");
    await becomes({ state: "issued" });
    expect(pebble.log.match(/Issued certificate/g)).toHaveLength(2);
    expect(pebble.log.match(/now \d+ accounts/g)).toEqual(["now 1 accounts"]);
  });

  test("a lego that has lost the provider fails health before any renewal", async () => {
    const copy = file("full-lego", "");
    const lego = `#!/bin/sh\nexec ${copy} $(echo "$@" | sed s/--dns=exec/--dns=cloudflare/)`;
    await cluster.router.run("cp", pathOf("lego"), copy);
    await cluster.router.run("mount", "--bind", file("reduced-lego", lego), pathOf("lego"));
    // A master looks at lego once a minute, or when an Ingress changes.
    await revoada("apply", "-f", file("ingress.yaml", ingress.replace("name: web,", "name: web, labels: { a: b },")));
    const problem = { message: expect.stringContaining("built without it"), failsHealth: true };
    await eventually(async () => {
      const { problems } = await cluster.ask("router", (node) => node.status());
      expect(problems).toContainEqual(expect.objectContaining(problem));
    });
  });
});
