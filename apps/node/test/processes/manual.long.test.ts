/** Types the first example of each page of the manual into a machine of its own. */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deadlineMs, program } from "@revoada/harness";
import { Machine, whyNoContainers } from "@revoada/harness/machines";
import { expect, test, vi } from "vitest";
import { agreeing } from "./guide-page.ts";

vi.setConfig({ maxConcurrency: 3 });

const app = join(import.meta.dirname, "../..");
const docs = join(app, "../../docs");
const node = `${process.execPath} --conditions=@revoada/source`;

/** The programs of the examples. `revoada up` goes to the background, as if it had a terminal of its own. */
const programs = {
  revoada: `
    [ "$1" = up ] || exec ${program.join(" ")} "$@"
    directory=$(echo "$*" | sed -n 's/.*--data-dir \\([^ ]*\\).*/\\1/p')
    ${program.join(" ")} "$@" >>daemon.log 2>&1 &
    eventually test -S "\${directory:-revoada-data}/control.sock"
    case "$*" in
      *"--strategy solo"* | *--join*) revoada wait --data-dir "\${directory:-revoada-data}" --timeout 90s >&2;;
      *) eventually sh -c "revoada status --data-dir \${directory:-revoada-data} -o json | grep -q quorum";;
    esac`,
  eventually: `
    for try in $(seq ${deadlineMs / 200}); do "$@" >last 2>&1 && exec cat last; sleep 0.2; done
    tail last daemon.log >&2; exit 1`,
  sudo: 'exec "$@"',
  apt: `shift; for package; do grep -qw "$package" ${app}/../../.ci/install; done`,
  systemctl: `
    [ "$*" = "restart containerd" ] || exec /bin/systemctl "$@"
    containerd >containerd.log 2>&1 &
    eventually ctr version`,
};

const solo = "revoada up --bootstrap --topology solo --strategy solo";
const job = `
variable "count" { default = 1 }
variable "word" { default = "hello" }
job "web" {
  group "web" {
    count = var.count
    update { min_healthy_time = "1s" }
    task "web" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo \${var.word}; sleep 600"]
      }
    }
  }
}`;

interface Setting {
  /** Files that the page leaves to its reader. */
  readonly files?: Record<string, string>;
  readonly before?: string;
  /** Fills in what the page abbreviates. */
  readonly edit?: (example: string) => string;
  readonly after?: string;
  readonly output: RegExp;
}

const settings: Record<string, Setting> = {
  "addresses.md": {
    before: `ip link add eth0 up type veth peer other; ip link set other up arp off; ip address add 192.0.2.11/24 dev eth0
      ${solo} --listen 192.0.2.11:7400 --containers off --face 'kubernetes?listen=0.0.0.0:6443'`,
    after: "eventually sh -c 'ip address | grep 192.0.2.101/32'",
    output: /192.0.2.100 +api[^]*eth0:rv/,
  },
  "admission.md": {
    before: `${solo} --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig`,
    after: "kubectl --as anna -n team run root --image none --privileged 2>&1 || true",
    output: /violates PodSecurity/,
  },
  "app-checks.md": {
    before: `${solo} --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig
      kubectl create ingress shop --rule 'shop.example.org/*=shop:80'`,
    after: "eventually sh -c 'revoada apps | grep off'",
    output: /^shop .* running .*its check is turned off/m,
  },
  "audit.md": { before: solo, output: /token\.create +ok[^]*result +verified/ },
  "backups.md": {
    before: `mount -t tmpfs mnt /mnt; ${solo}`,
    output: /created backup[^]* whole[^]*verified backup/,
  },
  "chain.md": {
    before: solo,
    edit: (example) =>
      example.replace("9f2c…", `"$(revoada identity -o json | sed -n 's/.*"cluster": *"\\([0-9a-f]*\\)".*/\\1/p')"`),
    output: /verifie[sd]|valid/,
  },
  "compose-storage.md": {
    files: { "compose.yaml": "{ name: shop, services: { web: { image: none, volumes: [/data] } } }" },
    before: `${solo} --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig`,
    after: "kubectl apply -f example.yaml; revoada compose convert --storage-class compose | kubectl apply -f -",
    output: /storageclass\S*\/compose created[^]*storageclass\S*\/compose unchanged/,
  },
  "containers.md": {
    before: `mkdir /run/upper /run/work; mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc; mount -t tmpfs opt /opt
      ip link add eth0 up type veth peer other; ip link set other up; ip address add 192.0.2.11/24 dev eth0`,
    after: "eventually sh -c 'revoada status | grep services..nftables'",
    output: /cri \(containerd/,
  },
  "content.md": {
    files: { "model.bin": "weights" },
    before: solo,
    after: "rm model.bin; revoada content get model.bin ./model.bin; cat model.bin",
    output: /weights$/,
  },
  "copies.md": {
    files: {
      password: "correct horse",
      "shop.yaml": `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { volumeName: disk, storageClassName: "", accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /mnt/shop }
  nodeAffinity:
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [attic] }] }] }`,
    },
    before: `mount -t tmpfs mnt /mnt; mkdir -p /mnt/shop/uploads; echo cheap >/mnt/shop/uploads/offer.pdf
      ${solo} --name attic; revoada apply -f shop.yaml; eventually sh -c 'revoada volume ls | grep bound'
      revoada backup configure --repository "$PWD/backups" --password-file password; revoada backup create`,
    after: "cat offer.pdf",
    output: /^file .* uploads\/offer.pdf\n[^]*fetched .*\ncheap/m,
  },
  "credentials.md": { before: solo, output: /anna[^]*revoked/ },
  "dns.md": { before: solo, after: "revoada apply -f example.yaml", output: /coredns-custom/ },
  "docker-behaviour.md": {
    before: `${solo} --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig`,
    after: "kubectl apply -f example.yaml; kubectl get service db-address",
    output: /^db-address +ClusterIP +\d+\./m,
  },
  "duties.md": {
    edit: (example) => `${example} console.log(reportsDuty(1).name);`,
    after: "node example.ts",
    output: /reports/,
  },
  "errors.md": {
    before: solo,
    edit: (example) => `import { connectNode } from "@revoada/node";
      await using client = await connectNode("revoada-data");
      const cluster = client.face;
      const body = Buffer.from("{ apiVersion: v1, kind: ConfigMap, metadata: { name: written } }");
      ${example}`,
    after: "node example.ts; revoada get configmap written",
    output: /written/,
  },
  "etcd.md": { before: "export ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s", output: /^OK$/m },
  "files.md": {
    files: { "web.nomad.hcl": job, "production.hcl": 'word = "production"' },
    before: solo,
    after: "revoada get nomadjobs web -o json",
    output: /"Count": 3[^]*echo production|echo production[^]*"Count": 3/,
  },
  "incidents.md": { before: solo, output: /no incidents[^]*"incidents": \[\]/ },
  "ingress.md": {
    before: `${solo} --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig`,
    output: /traefik +LoadBalancer/,
  },
  "kubernetes.md": {
    after:
      "revoada kubeconfig --data-dir ./node >kubeconfig; eventually kubectl --kubeconfig kubeconfig get namespace default",
    output: /default +Active/,
  },
  "library.md": {
    edit: (example) => `import { execFile } from "node:child_process";
      import { writeFileSync } from "node:fs";
      import { promisify } from "node:util";
      ${example}
      writeFileSync("kubeconfig", kubeconfig);
      console.log(await promisify(execFile)("kubectl", ["--kubeconfig", "kubeconfig", "get", "configmaps"]));`,
    after: "node example.ts",
    output: /greeting/,
  },
  "monitoring.md": {
    before: `${solo} --name attic --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig
      eventually kubectl top node attic >/dev/null`,
    output: /attic +\d+m[^]*machine_cpu_cores \d[^]*revoada_node_quorum 1/,
  },
  "network-policies.md": {
    before: `${solo} --processes on`,
    after: "revoada apply -f example.yaml; eventually sh -c 'revoada status | grep 1.stored'",
    output: /NetworkPolicies are enforced/,
  },
  "nomad.md": { files: { "web.nomad.hcl": job }, output: /^hello$/m },
  "oidc.md": { after: "revoada config validate --config example.yaml", output: /valid/ },
  "operations.md": { after: "revoada status --data-dir /var/lib/revoada || true", output: /forming/ },
  "programs.md": {
    before: `mount -t tmpfs srv /srv; mkdir -m 755 /srv/www; ${solo} --processes on`,
    after: "revoada apply -f example.yaml; eventually sh -c 'revoada get deployments | grep 3/3'",
    output: /web +3\/3/,
  },
  "recovery.md": { before: `${solo}; eventually revoada health >/dev/null`, output: /healthy[^]*no incidents/ },
  // The example orders nothing, and the command could reboot nothing.
  "reboots.md": {
    before: `${solo} --reboot-command /bin/false`,
    output: /down until it is back: the quorum[^]*window +off/,
  },
  "restore.md": {
    files: {
      password: "correct horse",
      "map.yaml": "{ apiVersion: v1, kind: ConfigMap, metadata: { name: prices, namespace: gitea } }",
    },
    before: `${solo}; revoada apply -f map.yaml
      revoada backup configure --repository "$PWD/backups" --password-file password; revoada backup create`,
    edit: agreeing,
    output: /would restore namespace gitea[^]*the data of namespace gitea is back/,
  },
  "scheduling.md": {
    before: `${solo} --name attic --face kubernetes; revoada kubeconfig >kubeconfig; export KUBECONFIG=kubeconfig
      eventually kubectl get node attic`,
    edit: (example) => example.replace("NODE", "attic"),
    after: "kubectl get node attic -o yaml",
    output: /example.org\/dongle: "2"/,
  },
  "secrets.md": { before: solo, output: /key/ },
  "shapes.md": { after: "revoada status || true", output: /homelab/ },
  "supervisor.md": { after: "supervisorctl -s unix:///run/revoada-supervisor.sock version", output: /^4\.\d/m },
  "systemd.md": {
    files: { "web.service": "[Service]\nExecStart=/bin/sh -c 'echo hello; sleep 600'\n" },
    output: /active \(running\)/,
  },
  "ui.md": { output: /http:\/\/127.0.0.1:7480\/#login=/ },
  "volumes.md": {
    files: {
      "db.yaml": `{ apiVersion: v1, kind: List, items: [
        { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data-db-0 },
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } },
        { apiVersion: v1, kind: Pod, metadata: { name: db-0 }, spec: { nodeName: garage,
          containers: [{ name: db, command: [sleep, "600"] }], volumes: [{ name: data, persistentVolumeClaim: { claimName: data-db-0 } }] } }] }`,
    },
    before: `${solo} --processes on --name garage
      revoada up --join revoada-data/join-token --data-dir attic --listen 127.0.0.1:7401 --processes on --name attic
      revoada apply -f db.yaml; eventually sh -c 'revoada volume ls | grep bound && revoada get node attic -o json | grep -q runtimeHandlers'`,
    output: /moved from garage to attic/,
  },
  "workers.md": { before: solo, output: /rvd1/ },
};

/** These have tests of their own, or are made from the code. */
const otherPages = [
  "backup-reference",
  "certificates",
  "commands",
  "compose",
  "compose-reference",
  "database",
  "dead-machine",
  "deployment",
  "devices",
  "faces",
  "getting-started",
  "history",
  "https",
  "images",
  "installing",
  "machines",
  "notifications",
  "rented-servers",
  "restore-reference",
  "services",
  "standby-failover",
  "standby-volumes",
  "topologies",
  "updates",
  "upgrading",
  "visitors",
  "what-if",
];

const examples = readdirSync(docs)
  .filter((page) => page.endsWith(".md") && !otherPages.includes(page.replace(".md", "")))
  .flatMap((page) => {
    const [, language, text] = /^```(sh|ts|yaml)\n(.*?)^```$/ms.exec(readFileSync(join(docs, page), "utf8")) ?? [];
    return text === undefined ? [] : [{ page, language, text }];
  });

test("each page with an example has a setting here", () => {
  expect(examples.map(({ page }) => page)).toEqual(Object.keys(settings).toSorted());
});

test.skipIf(whyNoContainers() !== undefined).concurrent.for(examples)(
  "the first example of $page runs",
  async ({ page, language, text }, { onTestFinished }) => {
    const { files, before = "", edit = String, after = "", output } = settings[page] as Setting;
    const folder = mkdtempSync(join(tmpdir(), "revoada-manual-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    chmodSync(folder, 0o755);
    await using machine = new Machine(folder);
    mkdirSync(join(folder, "bin"));
    for (const [name, script] of Object.entries({ ...programs, node: `exec ${node} "$@"` }))
      writeFileSync(join(folder, "bin", name), `#!/bin/sh -e\n${script}\n`, { mode: 0o755 });
    for (const [name, content] of Object.entries({
      ...files,
      [`example.${language}`]: edit(text),
      "package.json": '{"type":"module"}',
    }))
      writeFileSync(join(folder, name), content);
    mkdirSync(join(folder, "node_modules/@revoada"), { recursive: true });
    symlinkSync(app, join(folder, "node_modules/@revoada/node"));
    for (const name of ["fabric", "cluster"])
      symlinkSync(join(app, "node_modules/@revoada", name), join(folder, "node_modules/@revoada", name));
    await machine.powerOn();
    // The nodes end with their machines, and would leave their cgroups behind.
    const prelude = "cd; export PATH=$PWD/bin:$PATH CHECKPOINT_DISABLE=1; umount --recursive --lazy /sys/fs/cgroup";
    const script = [prelude, before, language === "sh" ? ". ./example.sh" : "", after].join("\n");
    expect(await machine.run("sh", "-ec", script)).toMatch(output);
  },
);
