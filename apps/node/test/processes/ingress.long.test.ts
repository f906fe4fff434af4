import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Incident } from "@revoada/fabric";
import { eventually, pathOf } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { beforeAll, describe, expect, test } from "vitest";
import { addresses, ContainerCluster, routerAddress } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { buildTraefikImage } from "./traefik-image.ts";

const missing = ["traefik", "kubectl", "arping", "curl", "openssl"].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: Traefik behind a floating address ${obstacle}\n`);

const address = "192.0.2.100";
const page = readFileSync(join(import.meta.dirname, "../../../../docs/ingress.md"), "utf8");
const blockWith = (text: string) => page.split(/^```\w*\n/m).find((part, at) => at % 2 === 1 && part.includes(text));
const server = `mkdir /tmp/cgi-bin; cd /tmp; echo shop >index.html
  printf '#!/bin/sh\\necho; echo $HTTP_X_FORWARDED_FOR' >cgi-bin/visitor; chmod +x cgi-bin/visitor
  trap 'kill $!; while pidof httpd; do sleep 0.1; done; exit' TERM; httpd -f -p 0.0.0.0:8080 & wait`;
/** The router is its only backend that answers. */
const echo = `
apiVersion: v1
kind: Service
metadata: { name: echo }
spec: { ports: [{ port: 80 }] }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: echo, labels: { kubernetes.io/service-name: echo } }
addressType: IPv4
ports: [{ name: "", port: 8080 }]
endpoints: [{ addresses: [${routerAddress}] }, { addresses: [${addresses.c}] }]`;

// The router is the operator's machine and the visitor. The pool has one address, so the API and Traefik lose the same holder.
describe.skipIf(obstacle !== undefined)("Traefik behind a floating address", () => {
  let cluster: ContainerCluster;
  const shell = (script: string | undefined) => ["sh", "-ec", `cd; export KUBECONFIG=kubeconfig; ${script}`];
  const sh = (script: string | undefined) => cluster.router.run(...shell(script));
  const visit = `curl -fsSm 1 --cacert fullchain.pem --connect-to ::${address}: https://shop.example.org`;
  const curl = `curl -ksS --connect-to ::${address}:`;
  const statusOf = (url: string) => sh(`${curl} -m 60 -o /dev/null -w '%{http_code} %{redirect_url}' ${url}`);
  const logOf = (service: string) => readFileSync(join(cluster.router.directory, `${service}.log`), "utf8");
  /** Starts an upload whose body is the output of a script. Its answer goes to the log `name`. */
  const startUpload = async (name: string, script: string) => {
    await cluster.router.startService(
      name,
      shell(`(${script}) | ${curl} --http1.1 -T - https://echo.example.org/${name}`),
    );
    await eventually(() => expect(logOf("echo")).toContain(name));
  };
  const issueCertificate = () =>
    sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout privkey.pem -out fullchain.pem \
      -subj /CN=shop -addext subjectAltName=DNS:shop.example.org
      ${blockWith("create secret tls")}`);

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start("--face", "kubernetes?listen=0.0.0.0:6443");
      await cluster.revoada("a", "address", "set", "--pool", address);
      const manifest = await cluster.revoada("a", "manifest", "traefik");
      const archive = join(cluster.directory, "traefik.tar");
      buildTraefikImage(archive, manifest);
      // `c` is in another subnet and cannot hold the address.
      await Promise.all([cluster.a, cluster.b].map((machine) => machine.importImage(archive)));
      const write = (name: string, text: string) => writeFileSync(join(cluster.router.directory, name), text);
      write("manifest", manifest);
      write("echo", echo);
      write("server", server);
      await eventually(async () => {
        write("kubeconfig", await cluster.revoada("a", "kubeconfig"));
        expect(await sh("kubectl config view --minify")).toContain(address);
        await sh("kubectl get nodes --request-timeout 10s");
      });
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("an Ingress is served with the certificate of its Secret, and its pods learn the visitor's address", async () => {
    expect(await sh("kubectl apply -f manifest 2>&1")).not.toContain("Warning");
    await sh(`kubectl create deployment shop --image ${testImage} --replicas 3 -- sh -c "$(cat server)"
      kubectl expose deployment shop --port 80 --target-port 8080`);
    await issueCertificate();
    await sh(blockWith("create ingress"));
    await cluster.readyPods("shop", 3);
    expect(await eventually(() => sh(`${visit}/cgi-bin/visitor`))).toBe(`${routerAddress}\n`);
    expect(await sh(`${visit.replace("https", "http")} -m 60`)).toBe("shop\n");
    await eventually(async () => {
      expect(await sh("kubectl get ingress shop")).toContain(address);
      expect(await sh("kubectl -n traefik get daemonset traefik -o jsonpath={.status.numberReady}")).toBe("2");
    });
    expect(await sh("kubectl -n traefik logs daemonset/traefik")).not.toContain("forbidden");
  });

  test("the logs of a pod without its image say why the pull failed", async () => {
    const logs = "kubectl -n traefik logs $(kubectl -n traefik get pods -o name --field-selector spec.nodeName=c)";
    await eventually(() => expect(sh(logs)).rejects.toThrow("waiting to start: docker.io cannot be reached"));
  });

  test("a request passes over a dead backend, and arrives once, with its body and encoded characters", async () => {
    const program = join(import.meta.dirname, "programs/echo-server.ts");
    await cluster.router.startService("echo", [process.execPath, program, routerAddress, "8080"]);
    await sh("kubectl apply -f echo; kubectl create ingress echo --rule 'echo.example.org/*=echo:80'");
    await eventually(() => sh(`${curl} -fm 10 https://echo.example.org`));
    const path = "/a%2Fb%25c%23d%3Fe%3Bf%5Cg";
    for (const scheme of ["http", "http", "https", "https"])
      expect(await sh(`${curl} -d hello ${scheme}://echo.example.org${path}`)).toBe(`${path} hello`);
    expect(
      logOf("echo")
        .split("\n")
        .filter((line) => line === path),
    ).toHaveLength(4);
  });

  describe("during an upload that takes more than a minute", () => {
    beforeAll(() => startUpload("slow", "for i in $(seq 63); do printf x; sleep 1; done"));

    test("a WebSocket carries bytes both ways", async () => {
      const client = `const headers = { host: "echo.example.org", connection: "Upgrade", upgrade: "websocket" };
        https.get("https://${address}", { headers, rejectUnauthorized: false }).on("upgrade", (_, socket) => {
          socket.write("hello");
          socket.pipe(process.stdout);
        })`;
      expect(await cluster.router.run(process.execPath, "-e", client)).toBe("hello");
    });

    test("an app without pods answers 503, also as a default backend", async () => {
      await sh("kubectl create service clusterip idle --tcp 80; kubectl create ingress idle --default-backend idle:80");
      await eventually(async () => expect(await statusOf("http://idle.example.org")).toBe("503 "));
      await sh("kubectl delete ingress idle");
    });

    test("plain HTTP is redirected for an Ingress that asks for it", async () => {
      await sh(blockWith("router.entrypoints"));
      await eventually(async () =>
        expect(await statusOf("http://shop.example.org/a?b")).toBe("302 https://shop.example.org/a?b"),
      );
    });

    test("a rolling update of an app loses no request", async () => {
      const old = new Set((await cluster.readyPods("shop", 3)).map(({ metadata }) => metadata.name));
      const visits = `until [ -e updated ]; do ${curl} https://shop.example.org; sleep 0.1; done; echo end`;
      await cluster.router.startService("visits", shell(visits));
      await sh(
        `kubectl patch deployment shop -p '{"spec":{"minReadySeconds":3}}'; kubectl rollout restart deployment shop`,
      );
      await cluster.readyPods("shop", 3, ({ metadata }) => !old.has(metadata.name));
      await sh("touch updated");
      await eventually(() => expect(logOf("visits")).toMatch(/^(shop\n)+end\n$/));
    });

    test("the upload arrives whole", async () => {
      await eventually(() => expect(logOf("slow")).not.toBe(""));
      expect(logOf("slow")).toBe(`/slow ${"x".repeat(63)}`);
    });
  });

  test("an update of Traefik lets a request finish", async () => {
    const holder = (await cluster.a.run("ip", "address")).includes(address) ? "a" : "b";
    const pod = (await sh(`kubectl -n traefik get pods -o name --field-selector spec.nodeName=${holder}`)).trim();
    const untilStopping = `until kubectl -n traefik logs ${pod} 2>&1 | grep -q Stopping; do sleep 1; done`;
    // By Traefik's own default, it would end after 10 s.
    await startUpload("spanning", `printf a; ${untilStopping}; sleep 14; printf b`);
    // Without the image, `c` would hold up the update.
    await sh(`kubectl label node a b edge=yes
      kubectl -n traefik patch daemonset traefik -p '{"spec":{"template":{"spec":{"nodeSelector":{"edge":"yes"}}}}}'`);
    await eventually(() => expect(logOf("spanning")).not.toBe(""));
    expect(logOf("spanning")).toBe("/spanning ab");
    await sh("kubectl -n traefik rollout status daemonset traefik");
  });

  test("an app is down while the holder's firewall drops visitors, although each node reaches it by its own rules", async () => {
    const holder = (await cluster.a.run("ip", "address")).includes(address) ? cluster.a : cluster.b;
    const shop = () => cluster.revoada("c", "apps", "show", "shop", "--check");
    expect(await eventually(shop)).toMatch(/^state +up /m);
    const rule = `type filter hook prerouting priority -300; iifname eth0 ip daddr ${address} tcp dport 443 reject with tcp reset;`;
    await holder.run("nft", `table ip closed { chain in { ${rule} }; }`);
    await expect(sh(visit)).rejects.toThrow("connect");
    await expect(shop()).rejects.toMatchObject({
      stdout: expect.stringMatching(/^state +down .*\nbroken link .*192.0.2.100:443/m),
    });
    await holder.run("nft", "delete table ip closed");
    expect(await shop()).toMatch(/^state +up /m);
  });

  test("an app runs on the holder that, on any other machine, listens only when it is told to", async () => {
    const holder = (await cluster.a.run("ip", "address")).includes(address) ? "a" : "b";
    const script = `until [ $NODE = ${holder} -o -e /tmp/go ]; do sleep 0.2; done; exec httpd -f -p 8080 -h /etc`;
    const env = [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
    const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [holder] }] };
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
    const containers = [{ name: "main", image: testImage, command: ["sh", "-c", script], env }];
    const labels = { app: "moody" };
    const template = { metadata: { labels }, spec: { containers, affinity: { nodeAffinity } } };
    const spec = { selector: { matchLabels: labels }, template };
    const deployment = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "moody" }, spec };
    writeFileSync(join(cluster.router.directory, "moody"), JSON.stringify(deployment));
    await sh(`kubectl apply -f moody; kubectl expose deployment moody --port 80 --target-port 8080
      kubectl create ingress moody --rule 'moody.example.org/*=moody:80'
      kubectl annotate ingress moody apps.revoada.dev/check=/hosts`);
    await eventually(async () => {
      const report = await cluster.ask("c", ({ control }) => control.call("apps.report", { ask: ["default/moody"] }));
      expect(report).toMatchObject({
        apps: expect.arrayContaining([expect.objectContaining({ name: "moody", state: "up" })]),
      });
    });
  });

  test("visitors and a loop of kubectl get --watch are served again after the holder is killed", async ({
    annotate,
  }) => {
    const watched = () => logOf("watch");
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

  test("the incident calls an app behind a 502 ready, and answering only once it does", async () => {
    const told = async () => {
      const { incidents } = JSON.parse(await cluster.revoada("c", "incidents", "--json"));
      const { summary, programs } = incidents.find(({ kind }: Incident) => kind === "node") as Incident & {
        summary: string;
      };
      return { summary, ...programs.find(({ name }) => name === "moody") };
    };
    await expect
      .poll(told)
      .toMatchObject({ state: "waiting", check: "failed", reason: expect.stringContaining("does not listen") });
    expect(await statusOf("http://moody.example.org/hosts")).toBe("502 ");
    const { summary, readyMs } = await told();
    expect(summary).toMatch(/moody ready on \w after .* but its app does not answer/);

    await sh("kubectl exec deployment/moody -- touch /tmp/go");
    await expect.poll(told).toMatchObject({ state: "answering", check: "answered", answeringMs: readyMs });
    expect(await statusOf("http://moody.example.org/hosts")).toBe("200 ");
    expect((await told()).summary).toContain("moody answering on");
  });

  test("the remaining Traefik picks up a renewed certificate", async () => {
    await issueCertificate();
    expect(await eventually(() => sh(visit))).toBe("shop\n");
  });
});
