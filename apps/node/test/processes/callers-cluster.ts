import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { Machine } from "@revoada/harness/machines";
import { logsOn } from "./container-cluster.ts";
import type { Logs } from "./logs.ts";

export const master = "192.0.2.1";
const addresses = { master, worker: "192.0.2.2", standby: "192.0.2.3", outside: "192.0.2.4" };
const node = `${process.execPath} --conditions=@revoada/source`;

/** Shell functions for every script. `kube` sends a placeholder for a missing token, or kubectl would ask for a password. */
const functions = `
revoada() { ${program.join(" ")} "$@"; }
kube() { kubectl --server https://${master}:6443 --insecure-skip-tls-verify --cache-dir "" --token "\${KUBE_TOKEN:-none}" "$@"; }
nomad_api() { curl -fsSk -H "X-Nomad-Token: $NOMAD_TOKEN" "https://${master}:4646/v1/$1" -d "$2"; }
secret_id() { sed 's/.*"SecretID": *"\\([^"]*\\)".*/\\1/'; }
`;

const objects = `
{ apiVersion: v1, kind: Secret, metadata: { name: password, namespace: other }, stringData: { a: b } }
---
apiVersion: v1
kind: Pod
metadata: { name: caller, namespace: pods }
spec: { nodeName: master, automountServiceAccountToken: true, containers: [{ name: main, command: [sleep, "900"] }] }
`;

export interface Attempt {
  readonly isDone: boolean;
  readonly output: string;
}

/** A master that serves every face, and each kind of caller in SECURITY.md with the credentials that it can get. */
export class CallersCluster implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "revoada-callers-"));
  readonly #machines = {
    master: new Machine(join(this.#directory, "master")),
    worker: new Machine(join(this.#directory, "worker")),
    standby: new Machine(join(this.#directory, "standby")),
    outside: new Machine(join(this.#directory, "outside")),
  };
  /** Shell assignments, for all callers and for each. */
  #shared = `STANDBY=${addresses.standby}`;
  readonly #credentials = new Map<string, string>();
  readonly #peerAttempts = new Map<string, Promise<Attempt>>();
  #masterId = "";

  async start(): Promise<void> {
    chmodSync(this.#directory, 0o755);
    await this.#connectMachines();
    await this.#found();
    await Promise.all([
      this.#join("worker", "--role worker"),
      this.#join("standby", "", "--registry 0.0.0.0:5001"),
      this.#join("outside", ""),
    ]);
    await this.#removeNode();
    await this.#createUsers();
  }

  /** Runs a script where the caller is, as its user and with its credentials. */
  as(caller: string, script: string): Promise<Attempt> {
    const isLocal = ["master", "pod", "local user"].includes(caller);
    const machine = this.#machines[isLocal ? "master" : caller === "worker" ? "worker" : "outside"];
    // From another machine, the nearest one can get to a listener on loopback is the same port of the master's address.
    const place = `LOOPBACK=${isLocal ? "127.0.0.1" : master}; export PATH=${this.#directory}/bin:/usr/bin:/bin HOME=/run/home-$(id -u)`;
    const whole =
      `${functions}; ${this.#shared}; ${place}; ${this.#credentials.get(caller) ?? ":"}; exec 2>&1; ${script}`.replace(
        "\n;",
        "\n",
      );
    const prefixes: Record<string, readonly string[]> = {
      pod: ["kubectl", "--kubeconfig", "/run/kubeconfig", "exec", "-n", "pods", "caller", "--"],
      "local user": ["setpriv", "--reuid=1234", "--regid=1234", "--clear-groups"],
    };
    return attempt(machine.run(...(prefixes[caller] ?? []), "sh", "-c", whole));
  }

  /** Calls the master's peer port with the key of the caller's node, or with a new key if it has none. */
  listAsPeer(caller: string): Promise<Attempt> {
    const hasKey = caller === "worker" || caller === "removed node";
    const name = hasKey ? caller : "stranger";
    const client = join(import.meta.dirname, "programs/list-as-peer.ts");
    const script = `${node} ${client} ${this.#masterId} ${master}:7400 ${hasKey ? "/run/own/identity.key" : ""}`;
    const made = this.#peerAttempts.get(name) ?? attempt(this.#run(caller === "worker" ? "worker" : "outside", script));
    this.#peerAttempts.set(name, made);
    return made;
  }

  /** Without the worker's refused writes, which are asked for here. */
  nodeLogs(): Logs {
    const logs = Object.entries(logsOn(this.#machines));
    return Object.fromEntries(logs.map(([name, text]) => [name, text.replaceAll(/^.*refused a write.*\n/gm, "")]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Object.values(this.#machines).map((machine) => machine[Symbol.asyncDispose]()));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #run(name: keyof typeof addresses, script: string): Promise<string> {
    const prelude = `cd /run; export KUBECONFIG=/run/kubeconfig REVOADA_DATA_DIR=${name === "master" ? "/run/node" : "/run/own"}`;
    return (await this.#machines[name].run("sh", "-ec", `${functions}\n${prelude}\n${script}`)).trim();
  }

  async #connectMachines(): Promise<void> {
    // Other users may have no access to the directory that kubectl is installed in.
    mkdirSync(join(this.#directory, "bin"));
    execFileSync("sh", ["-c", `cp -L "$(command -v kubectl)" ${this.#directory}/bin`]);
    for (const [name, machine] of Object.entries(this.#machines)) {
      await machine.powerOn();
      const link =
        name === "master" ? "eth0 up type bridge" : `${name} master eth0 up type veth peer eth0 netns ${machine.pid}`;
      execFileSync("nsenter", [
        `--target=${this.#machines.master.pid}`,
        "--net",
        "ip",
        "link",
        "add",
        ...link.split(" "),
      ]);
      // The nodes end with their machines, and would leave their cgroups behind.
      const setup = `ip link set eth0 up; ip address add ${addresses[name as "master"]}/24 dev eth0; umount -Rl /sys/fs/cgroup`;
      await machine.run("sh", "-ec", setup);
    }
  }

  async #found(): Promise<void> {
    writeFileSync(join(this.#directory, "objects.yaml"), objects);
    const faces = [
      "kubernetes?listen=0.0.0.0:6443",
      "etcd?listen=0.0.0.0:2379",
      "nomad?listen=0.0.0.0:4646",
      "supervisor?socket=/run/supervisor.sock&listen=0.0.0.0:9001&username=admin&passwordFile=/run/password",
      "systemd",
      "ui?listen=0.0.0.0:7480",
    ];
    this.#masterId = await this.#run(
      "master",
      `(umask 077; echo example >password)
      ${program.join(" ")} up --bootstrap --strategy solo --name master --listen ${master}:7400 --processes on --containers off \\
        --admin-listen 127.0.0.1:7401 --registry 127.0.0.1:5000 ${faces.map((face) => `--face '${face}'`).join(" ")} >~/revoada.log 2>&1 &
      revoada wait >&2
      revoada identity -o json | sed -n 's/.*"node": *"\\([^"]*\\)".*/\\1/p'`,
    );
  }

  async #join(name: keyof typeof addresses, limit: string, flags = ""): Promise<void> {
    const { token } = JSON.parse(await this.#run("master", `revoada token create ${limit} -o json`));
    await this.#run(
      name,
      `${program.join(" ")} up --join ${token} --name ${name} --listen ${addresses[name]}:7400 --containers off ${flags} >~/revoada.log 2>&1 &
      revoada wait`,
    );
  }

  /** The machine `outside` makes itself an administrator's tokens while it is a member. */
  async #removeNode(): Promise<void> {
    const tokens = `echo "KUBE_TOKEN=$(revoada credential create --user kept --group system:masters); REGISTRY_TOKEN=$(revoada image token)"`;
    this.#credentials.set("removed node", await this.#run("outside", tokens));
    await this.#run("master", "revoada node remove outside; revoada credential rotate --now");
  }

  /** The namespace user has `default`, where units run, `strict`, and for Nomad `team`. */
  async #createUsers(): Promise<void> {
    const [admin = "", user = "", unitPod = ""] = (
      await this.#run(
        "master",
        `exec 3>&1 >&2; umask 077
        revoada kubeconfig >kubeconfig
        for namespace in other pods strict; do kubectl create namespace $namespace; done
        kubectl label namespace strict pod-security.kubernetes.io/enforce=baseline
        for namespace in default strict; do kubectl create rolebinding anna -n $namespace --clusterrole edit --user anna; done
        printf '[Service]\\nExecStart=/bin/sleep 900\\n' >web.service
        revoada apply -f web.service; revoada systemctl start web
        revoada apply -f ${this.#directory}/objects.yaml
        kubectl wait -n pods pod/caller --for condition=Ready --timeout 90s
        NOMAD_TOKEN=$(cat node/faces/nomad/bootstrap-token)
        nomad_api acl/bootstrap "{\\"BootstrapSecret\\":\\"$NOMAD_TOKEN\\"}"
        for namespace in team other; do nomad_api namespace "{\\"Name\\":\\"$namespace\\"}"; done
        nomad_api acl/policy/team '{"Name":"team","Rules":"namespace \\"team\\" { policy = \\"write\\" }"}'
        echo "KUBE_TOKEN=$(revoada credential create --user admin --group system:masters); NOMAD_TOKEN=$NOMAD_TOKEN; REGISTRY_TOKEN=$(revoada image token)" >&3
        echo "KUBE_TOKEN=$(revoada credential create --user anna); NOMAD_TOKEN=$(nomad_api acl/token '{"Type":"client","Policies":["team"]}' | secret_id)" >&3
        timeout 90 sh -c 'until kubectl get pods -A | grep -q web.*Running; do sleep 0.3; done'
        kubectl get pods -A --no-headers | awk '/web/ { print "-n", $1, $2 }' >&3`,
      )
    ).split("\n");
    this.#shared += `; UNIT_POD='${unitPod}'`;
    this.#credentials.set("master", `${admin}; SUPERVISOR_PASSWORD=example; export REVOADA_DATA_DIR=/run/node`);
    this.#credentials.set("namespace user", user);
    this.#credentials.set("pod", "KUBE_TOKEN=$(cat /var/run/secrets/kubernetes.io/serviceaccount/token) || exit");
    this.#credentials.set(
      "worker",
      "export REVOADA_DATA_DIR=/run/own; " +
        (await this.#run(
          "worker",
          `echo "KUBE_TOKEN=$(revoada credential create --user admin --group system:masters || true); REGISTRY_TOKEN=$(revoada image token || true)"`,
        )),
    );
  }
}

function attempt(output: Promise<string>): Promise<Attempt> {
  return output.then(
    (text) => ({ isDone: true, output: text }),
    ({ stdout, stderr }) => ({ isDone: false, output: `${stdout}${stderr}` }),
  );
}
