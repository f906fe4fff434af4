/** What a user does with a new machine, from the getting-started page to the removal of the package. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage, sandboxImageIn } from "@revoada/harness/machines";
import { type Guest, slowly } from "./guest.ts";
import { standby } from "./standby.ts";

/** A block of a page of the manual, by the comment in its first line. */
function page(place: string, name = "getting-started.md"): string {
  const text = readFileSync(join(import.meta.dirname, "../../../../docs", name), "utf8");
  const block = new RegExp(`^\`\`\`sh\\n# ${place}\\n(.*?)^\`\`\`$`, "ms").exec(text)?.[1];
  assert.ok(block !== undefined, `${name} has no block "# ${place}"`);
  return block;
}

function ask(guest: Guest, script: string): Promise<string> {
  return guest.workstation(script, true);
}

function inDatabase(guest: Guest, script: string): Promise<string> {
  return ask(guest, `kubectl exec deployment/db -- sh -c '${script}'`);
}

async function expectAnswers(guest: Guest): Promise<void> {
  assert.match(await ask(guest, "curl -sS --max-time 10 http://192.0.2.100"), /hello from web-/);
  assert.match(await ask(guest, "curl -sS --max-time 10 http://192.0.2.101"), /hello from a process/);
}

async function boot(guest: Guest): Promise<void> {
  await guest.run("systemctl is-system-running --wait; uname -r; cat /etc/debian_version; systemctl --version");
  assert.equal(await guest.ask("cat /sys/module/apparmor/parameters/enabled"), "Y");
  assert.equal(await guest.ask("stat -f -c %T /sys/fs/cgroup"), "cgroup2fs");
  assert.equal(await ask(guest, "ip route show default"), "");
}

async function install(guest: Guest): Promise<void> {
  await guest.workstation("scp release/*.deb root@192.0.2.11:");
  await guest.ask(page("on each machine"));
  await guest.run("revoada version; containerd --version");
  assert.equal(
    await guest.ask("ls /etc/revoada* /var/lib/revoada* 2>/dev/null || pgrep -f '/revoada/[rc]' || true"),
    "",
  );
  // These stand in for the images that the page downloads.
  const sandbox = sandboxImageIn(await guest.ask("containerd config default"));
  for (const name of ["docker.io/library/busybox:1.37", sandbox]) {
    const config = { Cmd: ["sh", "-c", "trap exit TERM INT; sleep 1000000 & wait"] };
    buildImage(join(guest.directory, "image.tar"), { name, config });
    await ask(guest, "ssh root@192.0.2.11 ctr --namespace k8s.io images import - <image.tar");
  }
}

async function init(guest: Guest): Promise<void> {
  // As the page says for a single machine.
  const output = await guest.run(`${page("on the first machine").trim()} --strategy solo`);
  assert.match(output, /the pool is 192.0.2.100-192.0.2.109/);
  assert.doesNotMatch(await guest.run(page("on any machine, at any time")), /^warning +(containers|firewall|node)/m);
}

async function app(guest: Guest): Promise<void> {
  // Under emulation, the first request for the API's schemas outlasts kubectl's timeout.
  await ask(guest, "ssh root@192.0.2.11 revoada kubeconfig >kubeconfig");
  await eventually(() => ask(guest, "kubectl explain deployment; kubectl explain service"), slowly());
  // The rules of a Service can likewise take longer than the page's curl waits.
  const block = page("on the workstation", "deployment.md");
  assert.match(await eventually(() => guest.workstation(block), slowly()), /hello from web-/);
  await guest.workstation(`kubectl apply -f '${join(import.meta.dirname, "programs.yaml")}'
    kubectl rollout status deployment/db; kubectl rollout status deployment/process`);
  await eventually(() => expectAnswers(guest), slowly());
  await eventually(() => inDatabase(guest, "wget -qO- http://process.default.svc.cluster.local"), slowly(60_000));
  // The guest is the only machine, so the command exits with 1.
  assert.match(await guest.run(`! ${page("on any machine, before the loss", "deployment.md")}`), /quorum/);
}

/** Runs a pod with 32 MiB to its end. Without an image, it is a process. */
async function endOf(guest: Guest, name: string, image: string | undefined, script: string): Promise<string> {
  const container = { name, image, command: ["sh", "-c", script], resources: { limits: { memory: "32Mi" } } };
  const spec = { restartPolicy: "Never", containers: [container] };
  const pod = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
  const ending = "{..state.terminated.reason} {..state.terminated.exitCode}";
  return ask(
    guest,
    `kubectl apply -f - <<<'${pod}' >/dev/null
    kubectl wait pod/${name} --for jsonpath={.status.phase}=Failed --timeout 5m >/dev/null
    kubectl get pod/${name} --output jsonpath="${ending}"; kubectl delete pod/${name} --wait=false >/dev/null`,
  );
}

async function limits(guest: Guest): Promise<void> {
  assert.equal(await inDatabase(guest, "ulimit -Sn; ulimit -Hn"), "1048576\n1048576");
  assert.equal(await inDatabase(guest, "cd /sys/fs/cgroup; cat memory.max cpu.max"), "67108864\n50000 100000");
  const glutton = "exec dd if=/dev/zero of=/dev/null bs=200M count=1";
  const endings = await Promise.all([
    // containerd notices only some of these.
    ...["one", "two", "three"].map((name) => endOf(guest, `glutton-${name}`, "busybox:1.37", glutton)),
    endOf(guest, "glutton-process", undefined, glutton),
    endOf(guest, "impostor", "busybox:1.37", "exit 137"),
  ]);
  assert.deepEqual(endings, [...Array.from({ length: 4 }, () => "OOMKilled 137"), "Error 137"]);
}

/** ufw stays on for the later steps. */
async function firewall(guest: Guest): Promise<void> {
  await guest.ask(
    "apt install -y --no-install-recommends ufw; ufw allow proto tcp to any port 22,80; ufw --force enable",
  );
  await assert.rejects(expectAnswers(guest));
  await eventually(async () => assert.match(await guest.ask("! revoada health"), /does not forward/), slowly());
  const report = await guest.ask("revoada doctor --json || true");
  const { checks } = JSON.parse(report) as { readonly checks: readonly Readonly<Record<string, string>>[] };
  for (const { detail, remedy = "" } of checks.filter(({ check }) => check === "firewall")) {
    console.log(`      ${detail}\n      $ ${remedy}`);
    await guest.ask(remedy);
  }
  // Probes take a few seconds to see the repair.
  assert.match(await eventually(() => guest.ask("revoada doctor"), slowly()), /^ok +firewall/m);
  await expectAnswers(guest);
  await inDatabase(guest, "wget -qO- http://process.default.svc.cluster.local");
}

async function backup(guest: Guest): Promise<void> {
  await inDatabase(guest, "echo saved >/data/table");
  await guest.run(`(umask 077; head -c 24 /dev/urandom | base64 >backup-password)
    revoada backup configure --repository /mnt/backups --password-file backup-password
    revoada backup create`);
  await inDatabase(guest, "echo damaged >/data/table");
  await guest.run("revoada backup restore latest --claim data --namespace default --replace --yes");
  await eventually(async () => assert.equal(await inDatabase(guest, "cat /data/table"), "saved"), slowly());
}

async function reboot(guest: Guest): Promise<void> {
  const bootId = (): Promise<string> => guest.ask("cat /proc/sys/kernel/random/boot_id");
  const before = await bootId();
  await inDatabase(guest, ": >/data/log");
  await guest.ask("systemd-run --quiet --on-active=1 systemctl reboot");
  await ask(guest, "ssh -O exit root@192.0.2.11");
  await eventually(async () => assert.notEqual(await bootId(), before), slowly());
  await eventually(() => expectAnswers(guest), slowly(600_000));
  assert.equal(await eventually(() => inDatabase(guest, "cat /data/table /data/log"), slowly()), "saved\nflushed");
  const shutdown = await guest.ask("journalctl --boot -1 --output cat _PID=1");
  // The journal also has the boot, at which a slow guest gives up on its serial console.
  assert.deepEqual(shutdown.match(/^(?!dev-ttyS0).*(timed out|Killing process|Failed unmounting).*$/gm), null);
  await guest.run("systemctl is-system-running --wait");
}

const programs = "pgrep -f 'http[d] -f|IO::Socke[t]|slee[p] 1000000' || true";

async function upgrade(guest: Guest): Promise<void> {
  const daemon = (): Promise<string> =>
    guest.ask("readlink /proc/$(systemctl show --value --property MainPID revoada)/exe");
  const daemonBefore = await daemon();
  const programsBefore = await guest.ask(programs);
  await guest.workstation("scp newer.deb root@192.0.2.11:");
  assert.match(await guest.run("apt install -y ./newer.deb"), /this node runs/);
  assert.notEqual(await daemon(), daemonBefore);
  await eventually(() => guest.ask("revoada health"), slowly());
  await eventually(() => inDatabase(guest, "true"), slowly());
  await eventually(() => expectAnswers(guest), slowly());
  assert.equal(await guest.ask(programs), programsBefore);
}

async function remove(guest: Guest): Promise<void> {
  await guest.run("apt purge -y revoada");
  assert.equal(await guest.ask(`${programs}; pgrep -f '/revoada/[rc]' || true`), "");
  assert.doesNotMatch(await guest.ask("ip -brief link; ip -brief address; nft list tables"), /revoada|192\.0\.2\.10\d/);
  assert.equal(await guest.ask("ls -d /usr/{bin,lib}/revoada /etc/systemd/system/revoada* 2>/dev/null || true"), "");
  assert.match(await guest.ask("find /var/lib/revoada -name table -exec cat {} +"), /saved/);
}

/** In their order. Each begins where the one before it ended. */
export const steps: Readonly<Record<string, (guest: Guest) => Promise<void>>> = {
  boot,
  install,
  standby,
  init,
  app,
  limits,
  firewall,
  backup,
  reboot,
  upgrade,
  remove,
};
