import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildImage, testImage, whyNoContainers } from "@revoada/runtime-cri/unstable/testing";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { ContainerCluster, patienceMs, routerAddress } from "./container-cluster.ts";

const pathOf = (program: string) =>
  spawnSync("sh", ["-c", `command -v ${program}`], { encoding: "utf8" }).stdout.trim();
const missing = ["traefik", "kubectl", "arping", "curl", "openssl"].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: Traefik behind a floating address ${obstacle}\n`);

const address = "192.0.2.100";
const page = readFileSync(join(import.meta.dirname, "../../../../docs/ingress.md"), "utf8");
const blockWith = (text: string) => page.split(/^```\w*\n/m).find((part, at) => at % 2 === 1 && part.includes(text));
const server = `mkdir /tmp/cgi-bin; cd /tmp; echo shop >index.html
  printf '#!/bin/sh\\necho; echo $HTTP_X_FORWARDED_FOR' >cgi-bin/visitor; chmod +x cgi-bin/visitor
  trap exit TERM; httpd -f -p 0.0.0.0:8080 & wait`;
const eventually = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 60_000, interval: 300 });

// The router is the operator's machine and the visitor. The pool has one address, so the API and Traefik lose the same holder.
describe.skipIf(obstacle !== undefined)("Traefik behind a floating address", { timeout: 2 * patienceMs }, () => {
  let cluster: ContainerCluster;
  const shell = (script: string | undefined) => ["sh", "-ec", `cd; export KUBECONFIG=kubeconfig; ${script}`];
  const sh = (script: string | undefined) => cluster.router.run(...shell(script));
  const visit = `curl -fsSm 1 --cacert fullchain.pem --connect-to ::${address}: https://shop.example.org`;
  const issueCertificate = () =>
    sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout privkey.pem -out fullchain.pem \
      -subj /CN=shop -addext subjectAltName=DNS:shop.example.org
      ${blockWith("create secret tls")}`);

  beforeAll(async () => {
    cluster = new ContainerCluster();
    await cluster.start("--face", "kubernetes?listen=0.0.0.0:6443");
    await cluster.revoada("a", "address", "set", "--pool", address);
    const manifest = await cluster.revoada("a", "manifest", "traefik");
    const archive = join(cluster.directory, "traefik.tar");
    buildImage(archive, {
      name: `docker.io/library/${/image: (\S+)/.exec(manifest)?.[1]}`,
      config: { Entrypoint: ["/traefik"] },
      populate: (root) => {
        copyFileSync(pathOf("traefik"), join(root, "traefik"));
        // The build of conda-forge needs the dynamic loader.
        for (const file of spawnSync("ldd", ["/bin/sh"], { encoding: "utf8" }).stdout.match(/\/\S+/g) ?? []) {
          mkdirSync(join(root, dirname(file)), { recursive: true });
          copyFileSync(file, join(root, file));
        }
      },
    });
    // `c` is in another subnet and cannot hold the address.
    await Promise.all([cluster.a, cluster.b].map((machine) => machine.importImage(archive)));
    const write = (name: string, text: string) => writeFileSync(join(cluster.router.directory, name), text);
    write("manifest", manifest);
    write("server", server);
    await eventually(async () => {
      write("kubeconfig", await cluster.revoada("a", "kubeconfig"));
      expect(await sh("kubectl config view --minify")).toContain(address);
    });
  }, 3 * patienceMs);
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("an Ingress is served with the certificate of its Secret, and its pods learn the visitor's address", async () => {
    expect(await sh("kubectl apply -f manifest 2>&1")).not.toContain("Warning");
    await sh(`kubectl create deployment shop --image ${testImage} --replicas 3 -- sh -c "$(cat server)"
      kubectl expose deployment shop --port 80 --target-port 8080`);
    await issueCertificate();
    await sh(blockWith("create ingress"));
    await cluster.readyPods("shop", 3);
    expect(await eventually(() => sh(`${visit}/cgi-bin/visitor`))).toBe(`${routerAddress}\n`);
    expect(await sh(visit.replace("https", "http"))).toBe("shop\n");
    await eventually(async () => {
      expect(await sh("kubectl get ingress shop")).toContain(address);
      expect(await sh("kubectl -n traefik get daemonset traefik -o jsonpath={.status.numberReady}")).toBe("2");
    });
    expect(await sh("kubectl -n traefik logs daemonset/traefik")).not.toContain("forbidden");
  });

  test("visitors and a loop of kubectl get --watch are served again after the holder is killed", async ({
    annotate,
  }) => {
    const watched = () => readFileSync(join(cluster.router.directory, "watch.log"), "utf8");
    await cluster.router.startService("watch", shell(`set +e; ${blockWith("--watch")}`));
    await eventually(() => expect(watched()).toContain("shop-"));
    const holder = (await cluster.a.run("ip", "address")).includes(address) ? cluster.a : cluster.b;
    // Unplugged first, so that no connection is reset.
    await holder.run("ip", "link", "set", "eth0", "down");
    const killedMs = performance.now();
    const note = (what: string) => annotate(`${what} after ${((performance.now() - killedMs) / 1000).toFixed(1)} s`);
    await holder.powerOff();

    await eventually(() => sh(visit));
    await note("the first answer");
    await eventually(() => sh(`for i in $(seq 9); do ${visit}; done`));
    await note("nine answers in a row");
    await sh(`kubectl run later --image ${testImage}`);
    await eventually(() => expect(watched()).toContain("later"));
    await note("a new pod in the watch");
  });

  test("the remaining Traefik picks up a renewed certificate", async () => {
    await issueCertificate();
    expect(await eventually(() => sh(visit))).toBe("shop\n");
  });
});
