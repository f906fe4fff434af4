/** A real DHCP server moves one machine of the getting-started page, and then all three. A visitor judges an app with its data on a standby volume. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, until } from "@revoada/harness";
import {
  askForAddress,
  type DebianGuest,
  DhcpRouter,
  type ImageRecipe,
  type RouterLan,
  routerName,
  Visitor,
} from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { GuideMachines, whyNoGuideMachines } from "./guide-machines.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoGuideMachines("dnsmasq") ?? (await whyNoStandbyVolumes());
if (obstacle !== undefined) process.stderr.write(`SKIPPED: a new router: ${obstacle}\n`);

const firstLan: RouterLan = { prefix: "192.0.2", gateway: 1 };
const secondLan: RouterLan = { prefix: "198.51.100", gateway: 254 };
const firstHosts = { 10: 10, 11: 11, 12: 12, 13: 13 };
const appName = "notes.home.arpa";

/** The protocol of a `Visitor`. Each start of the program chooses another version. */
const page = `#!/bin/sh -e
  if [ "$REQUEST_METHOD" = POST ]; then
    number=$(head -c "$CONTENT_LENGTH" | tr -cd 0-9)
    echo $number | dd of=/data/records/$number conv=fsync 2>/dev/null
    answer="stored $number"
  else
    answer='{"version": "'$(cat /tmp/version)'", "records": ['$(echo $(ls /data/records) | tr ' ' ,)']}'
  fi
  printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$answer"`;
const start = "cat /proc/sys/kernel/random/uuid >/tmp/version; mkdir -p /data/records; exec httpd -f -p 8080 -h /www";
const image: ImageRecipe = {
  name: "docker.io/library/notes:1",
  config: { Cmd: ["sh", "-c", start] },
  populate: (root) => {
    mkdirSync(join(root, "www/cgi-bin"), { recursive: true });
    writeFileSync(join(root, "www/cgi-bin/index.cgi"), page, { mode: 0o755 });
  },
};

const manifest = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: standby }
provisioner: revoada.dev/standby
volumeBindingMode: WaitForFirstConsumer
parameters: { copies: "1", interval: 10s, maxLoss: 1m }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { storageClassName: standby, accessModes: [ReadWriteOnce], resources: { requests: { storage: 256Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: notes }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: notes } }
  template:
    metadata: { labels: { app: notes } }
    spec:
      terminationGracePeriodSeconds: 2
      containers: [{ name: main, image: "notes:1", volumeMounts: [{ name: data, mountPath: /data }] }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: notes } }]
---
apiVersion: v1
kind: Service
metadata: { name: notes }
spec:
  type: LoadBalancer
  loadBalancerIP: 192.0.2.103
  selector: { app: notes }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: unpinned }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: { app: notes }
  ports: [{ port: 80, targetPort: 8080 }]
`;

let machines: GuideMachines;
let router: DhcpRouter;
let visitor: Visitor;

const kubectl = (words: string) => machines.workstation.run(`kubectl --kubeconfig /mnt/kubeconfig ${words}`);
const healthOf = (guest: DebianGuest) => guest.run("revoada health || true");
const pointNameTo = (address: string) => machines.router.run("sh", "-c", `echo ${address} ${appName} >/etc/hosts`);
const untilAt = (guest: DebianGuest, address: string) =>
  until(`${guest.name} at ${address}`, async () => (await guest.run("ip -4 address")).includes(` ${address}/24`));

/** Figures are shown, and never asserted. */
async function timed<T>(what: string, work: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  const result = await work();
  process.stderr.write(`${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
  return result;
}

async function expectWhole(): Promise<void> {
  for (const guest of machines.members) await eventually(() => guest.run("revoada health"));
  await visitor.write();
  expect(await visitor.takeLost(), "lost write").toEqual([]);
}

/** Waits until health names a command, and types that. Resolves with its output once the visitor has an answer. */
async function followAdvice({ prefix, gateway }: RouterLan): Promise<string> {
  const { a, b, c } = machines;
  const command = `revoada address set --pool ${prefix}.100-${prefix}.109`;
  await timed("until the quorum is back", () => eventually(() => a.run("revoada wait --timeout 60s")));
  await timed("from then until health names the command", () => expect.poll(() => healthOf(b)).toContain(command));
  for (const other of ["status", "apps", "doctor", "address list"])
    await expect.poll(() => c.run(`revoada ${other} || true`), { message: other }).toContain(command);
  await pointNameTo(`${prefix}.103`);
  const output = await timed("from the command until the app answers", async () => {
    const printed = await b.run(command);
    await eventually(() => machines.router.run("curl", "-fsm", "1", `http://${appName}`));
    return printed;
  });
  await expectWhole();
  await eventually(() => machines.router.run("curl", "-fsm", "1", `http://${prefix}.101`));
  await a.run("revoada kubeconfig >/mnt/kubeconfig");
  expect(await kubectl("config view --minify")).toContain(`server: https://${prefix}.100:6443`);
  await expect.poll(() => kubectl(`exec deploy/notes -- nslookup -type=a ${routerName}`)).toContain(`.${gateway}\n`);
  for (const guest of machines.members)
    expect(await guest.run("ip route show default"), guest.name).toContain(`via ${prefix}.${gateway} `);
  await expect.poll(() => a.run("revoada address list")).toMatch(new RegExp(`\\.103 .* ${prefix}\\.${gateway} `));
  return output;
}

describe.skipIf(obstacle !== undefined)("machines that get their addresses by DHCP", () => {
  sharesCluster({
    start: async () => {
      machines = new GuideMachines(async (guest) => {
        if (guest === machines.workstation) await router.install(firstLan, firstHosts);
        await askForAddress(guest);
      });
      router = new DhcpRouter(machines.router);
      visitor = new Visitor((...command) => machines.router.run(...command), `http://${appName}`, "/dev/null");
      await machines.start(image);
      writeFileSync(join(machines.shared, "notes.yaml"), manifest);
    },
    logs: () => machines.logs(),
    stop: () => machines[Symbol.asyncDispose](),
  });

  test("form a cluster, and serve an app", async () => {
    const { a, b, c, members } = machines;
    await Promise.all(members.map((guest) => guest.run("apt install -y /mnt/revoada_*.deb")));
    const [joinLine = ""] = /^revoada join .*/m.exec(await a.run("revoada init --pool 192.0.2.100-192.0.2.109")) ?? [];
    await Promise.all([b, c].map((guest) => guest.run(joinLine)));
    await a.run("revoada wait; revoada address set --witness 192.0.2.1; revoada kubeconfig >/mnt/kubeconfig");
    await kubectl("apply -f /mnt/notes.yaml");
    await pointNameTo("192.0.2.103");
    await eventually(() => visitor.write());
    await expectWhole();
  });

  test("keep the app's process and records when its machine gets another address", async () => {
    const node = await kubectl("get pods -o jsonpath={.items[0].spec.nodeName}");
    const index = machines.members.findIndex(({ name }) => node.startsWith(`${name}-`));
    const { version } = await visitor.read();
    await visitor.writeDuring(async () => {
      await router.reserve({ ...firstHosts, [11 + index]: 57 });
      await untilAt(machines.members[index] as DebianGuest, "192.0.2.57");
      await timed("one machine, until its Node has the address and the app answers", async () => {
        await expect.poll(() => kubectl("get nodes -o wide --request-timeout 2s")).toMatch(/ Ready .* 192\.0\.2\.57 /);
        await eventually(() => machines.router.run("curl", "-fsm", "1", `http://${appName}`));
      });
    });
    await expectWhole();
    expect(await visitor.read()).toMatchObject({ version });
  });

  test("behind a new router regain the quorum with no command, and the app with the one that health names", async () => {
    await router.install(secondLan, { 10: 20, 11: 33, 12: 31, 13: 32 });
    await Promise.all([untilAt(machines.a, "198.51.100.33"), untilAt(machines.b, "198.51.100.31")]);
    await untilAt(machines.c, "198.51.100.32");
    const output = await followAdvice(secondLan);
    expect(output).toMatch(/192.0.2.100 → 198.51.100.100 +api\n.*unpinned\n.*103 +default\/notes\n.* witness\n/);
    expect(output).toMatch(/DNS records[^]*revoada kubeconfig/);
  });

  test("keep the app's new address when its unchanged file is applied again", async () => {
    await kubectl("delete service notes");
    await kubectl("apply -f /mnt/notes.yaml");
    await eventually(() => visitor.write());
    await expectWhole();
  });

  test("say what they wait for while only one has an address from the next router, also after a restart", async () => {
    const { a, b, c } = machines;
    await router.install(firstLan, { 10: 10, 11: 21 });
    for (const step of ["true", "systemctl restart revoada"]) {
      await a.run(step);
      await expect.poll(() => healthOf(a)).toContain("address has changed from 198.51.100.33 to 192.0.2.21");
      expect(await a.run("revoada health || true; revoada incidents || true")).not.toContain("recover");
    }
    expect(await healthOf(b)).not.toContain("recover");
    await router.reserve({ 10: 10, 11: 21, 12: 22, 13: 23 });
    await Promise.all([untilAt(b, "192.0.2.22"), untilAt(c, "192.0.2.23")]);
    await followAdvice(firstLan);
  });
});
