/** Shuts a Debian machine down under programs of every face. */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { programInGuest } from "@revoada/harness";
import { buildImage, DebianGuest, debianRoot, sandboxImageOfGuests, whyNoContainers } from "@revoada/harness/machines";
import { describe, test } from "vitest";
import { journalsOf } from "./journals.ts";
import { judgeLogs } from "./logs.ts";

const image = "docker.io/library/busybox:1.37";
/** Programs need longer to end than the service may take by its unit file. */
const serviceStopSeconds = 5;
const flushSeconds = 7;

const program = `log=/mnt/logs/$1
  for name in TERM INT USR1; do trap "echo $name >>$log; sleep ${flushSeconds}; echo flushed >>$log; exit 0" $name; done
  echo started >>$log
  while :; do sleep 1; done`;

function pod(name: string, restartPolicy: string, runtime: "container" | "process"): string {
  const main = {
    name: "main",
    command: ["sh", "/mnt/program", name],
    lifecycle: { preStop: { exec: { command: ["sh", "-c", `echo hook >>/mnt/logs/${name}`] } } },
    volumeMounts: [{ name: "shared", mountPath: "/mnt" }],
    ...(runtime === "container" && { image }),
  };
  const spec = { restartPolicy, containers: [main], volumes: [{ name: "shared", hostPath: { path: "/mnt" } }] };
  return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name, namespace: "default" }, spec });
}

const unit = (name: string): string => `[Service]
ExecStart=sh /mnt/program ${name}
ExecStop=sh -c 'echo hook >>/mnt/logs/${name}'
ExecStopPost=sh -c 'echo post >>/mnt/logs/${name}'
KillMode=mixed
KillSignal=SIGUSR1
[Install]
WantedBy=multi-user.target`;

const files = {
  program,
  "static.service": unit("static"),
  "apply/unit.service": unit("unit"),
  "apply/container.json": pod("container", "Always", "container"),
  "apply/batch.json": pod("batch", "OnFailure", "container"),
  "apply/process.json": pod("process", "Always", "process"),
  "apply/supervised.conf": "[program:supervised]\ncommand=sh /mnt/program supervised\nstopsignal=USR1\nstopwaitsecs=30",
  "apply/task.nomad.hcl": `job "task" {
    task "main" {
      driver = "raw_exec"
      kill_timeout = "30s"
      config {
        command = "sh"
        args = ["/mnt/program", "task"]
      }
    }
  }`,
};

const stops = {
  container: "hook TERM flushed",
  batch: "hook TERM flushed",
  process: "hook TERM flushed",
  unit: "hook USR1 flushed post",
  static: "hook USR1 flushed post",
  supervised: "USR1 flushed",
  task: "INT flushed",
};

function byProgram(textOf: (name: string, stop: string) => string): Record<string, string> {
  return Object.fromEntries(Object.entries(stops).map(([name, stop]) => [name, textOf(name, stop)]));
}

function share(directory: string): void {
  for (const name of ["apply", "logs"]) mkdirSync(join(directory, name), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), `${text}\n`);
  for (const name of Object.keys(stops)) {
    writeFileSync(join(directory, "logs", name), "");
    chmodSync(join(directory, "logs", name), 0o666);
  }
  // Like the real sandbox image, this one ends at SIGTERM.
  const config = { Cmd: ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"] };
  for (const [index, name] of [image, sandboxImageOfGuests()].entries())
    buildImage(join(directory, `${index}.tar`), { name, config });
}

const defineCommand = `revoada() { ${programInGuest} "$@"; }`;

const setUp = (driver: string): string => `
  cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
restrict_oom_score_adj = true
cni.bin_dir = "/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.SystemdCgroup = ${driver === "systemd"}
END
  systemctl restart containerd
  for image in /mnt/*.tar; do ctr --namespace k8s.io images import $image; done
  ${defineCommand}
  revoada init --strategy solo --face systemd
  mkdir -p /var/lib/revoada/manifests
  cp /mnt/static.service /var/lib/revoada/manifests
  for file in /mnt/apply/*; do revoada apply -f $file; done
  revoada systemctl start unit`;

/** Takes away what the daemon has told systemd, so that the next one finds running containers as after an upgrade. */
const upgrade = `
  systemctl stop revoada
  rm /run/systemd/system/*.d/*revoada*
  sed -i 's/^TimeoutStopSec=.*/TimeoutStopSec=${serviceStopSeconds}/; /^NotifyAccess=/d' /etc/systemd/system/revoada.service
  systemctl daemon-reload
  systemctl start revoada
  ${defineCommand}
  until systemctl show revoada | grep -q NotifyAccess=main && revoada systemctl is-active unit; do sleep 0.2; done`;

/** Stops the daemon, and shortens the watchdog that it has turned on. */
const hang = `
  until systemctl show revoada | grep -qx WatchdogUSec=3min; do sleep 0.2; done
  pid=$(systemctl show --value --property MainPID revoada)
  kill -STOP $pid
  until systemctl show revoada | grep -qx NRestarts=1; do
    NOTIFY_SOCKET=/run/systemd/notify systemd-notify --pid=$pid WATCHDOG_USEC=100000 || true
    sleep 0.5
  done
  ${defineCommand}
  until revoada systemctl is-active unit; do sleep 0.2; done`;

function boot(guest: DebianGuest): Promise<void> {
  return guest.powerOn(() =>
    guest.run(`ip link add eth0 up type veth peer lan; ip link set lan up
      ip address add 192.0.2.11/24 dev eth0; ip route add default via 192.0.2.1`),
  );
}

describe.skipIf(whyNoContainers() !== undefined || !existsSync(debianRoot))("a shutdown", () => {
  test.for([
    { driver: "systemd", command: "systemctl reboot" },
    { driver: "cgroupfs", command: "systemctl mask --now systemd-logind; systemctl poweroff" },
  ])(
    "under the $driver driver gives every program its hook, signal and time, and the boot starts it again",
    async ({ driver, command }, { expect, onTestFinished }) => {
      const folder = mkdtempSync(join(tmpdir(), "revoada-shutdown-"));
      const shared = join(folder, "shared");
      const guest = new DebianGuest("a", join(folder, "a"), shared);
      onTestFinished(async ({ task }) => {
        const journals = await journalsOf([guest]);
        await guest.powerOff();
        rmSync(folder, { recursive: true, force: true });
        judgeLogs(journals, task.result?.state === "fail");
      });
      const logOf = (name: string) => readFileSync(join(shared, "logs", name), "utf8");
      const logs = () => byProgram((name) => logOf(name).trim().replaceAll("\n", " "));
      share(shared);
      await boot(guest);
      await guest.run(setUp(driver));
      await expect.poll(logs).toEqual(byProgram(() => "started"));
      expect((await guest.run("systemctl --type scope")).includes("cri-containerd")).toBe(driver === "systemd");
      await guest.run(driver === "systemd" ? upgrade : hang);

      await guest.run(command);
      await expect.poll(() => guest.isOff).toBe(true);
      expect(logs()).toEqual(byProgram((_, stop) => `started ${stop}`));

      await guest.powerOff();
      await boot(guest);
      await expect.poll(logs).toEqual(byProgram((_, stop) => `started ${stop} started`));
      const lastEndOf = async (name: string) => {
        const stored = await guest.run(`${programInGuest} get pod ${name} -o json`);
        return /"lastState":\s*\{\s*"terminated":[^}]*"reason":\s*"(\w+)"/.exec(stored)?.[1];
      };
      await expect.poll(() => lastEndOf("container")).toBe("Interrupted");
      await expect.poll(() => lastEndOf("process")).toBe("ContainerStatusUnknown");
    },
  );
});
