/** What the tests of the page for rented servers share: the internet around the machines, and the steps from the package to the app. */
import type { DebianGuest, Visitor } from "@revoada/harness/machines";
import { expect } from "vitest";
import { GiteaVisitor } from "./gitea-visitor.ts";
import { GuideMachines, routerAddress, type, type Wiring } from "./guide-machines.ts";
import { GuidePage } from "./guide-page.ts";
import { Internet } from "./internet.ts";
import type { Pebble } from "./pebble.ts";

export const page = new GuidePage("rented-servers.md");
export const host = "git.example.org";
export const cookie = "session=only-the-app-may-read-this";

/** Gives a guest an address, and the router as its only neighbour. */
export function wireToProvider(guest: DebianGuest, address: string): Promise<string> {
  return guest.run(`ip address add ${address}/32 dev eth0; ip route add default via ${routerAddress} dev eth0 onlink
    echo nameserver ${routerAddress} >/etc/resolv.conf`);
}

export class RentedSite {
  readonly machines: GuideMachines;
  #pebble: Pebble | undefined;

  constructor(wiring: Wiring) {
    this.machines = new GuideMachines(wiring, { isEmpty: true });
  }

  /** `routes` is a script for the router. `records` are the addresses of the app's name. */
  async start(routes: string, records: readonly string[]): Promise<void> {
    const { machines } = this;
    await machines.start();
    await this.onRouter(`cd /proc/sys/net/ipv4; echo 1 >ip_forward
      for link in all hub; do echo 0 >conf/$link/send_redirects; done
      ${routes}`);
    const pebble = (this.#pebble = (await Internet.start(machines)).pebble);
    for (const address of records) await pebble.addRecord(host, address);
    for (const guest of [machines.workstation, ...machines.members]) await guest.run("cp /mnt/revoada_*.deb .");
    await machines.download("docker-compose");
  }

  onRouter(script: string): Promise<string> {
    return this.machines.router.run("sh", "-ec", script);
  }

  /** Debian's kernel has WireGuard, and that of the host may lack it. */
  async install(): Promise<void> {
    const block = `${page.find("on each machine")}apt install -y wireguard-go`;
    await Promise.all(this.machines.members.map((guest) => type(guest, block)));
  }

  /** Resolves with the output of `compose up`. The workstation gets its kubeconfig from the server at `address`. */
  async runApp(address: string): Promise<string> {
    const { a, workstation } = this.machines;
    await type(a, page.find("on the first machine"));
    const project = new GuidePage("compose.md").find("gitea/compose.yaml");
    await type(
      workstation,
      `apt update; apt install -y --no-install-recommends ./revoada_*.deb; mkdir gitea; cat >gitea/compose.yaml <<'END'\n${project}END`,
    );
    return type(workstation, page.find("on the workstation").replace("198.51.100.11", address));
  }

  /** The words of a request by a logged-in visitor whose name server has given it this record. */
  curlAt(address: string): readonly string[] {
    return ["curl", "-fsS", "--cacert", this.#rootFile(), "--cookie", cookie, "--resolve", `${host}:443:${address}`];
  }

  /** `address` is asked before each request. */
  visitor(address: () => string): GiteaVisitor {
    const run = (...command: readonly string[]) =>
      this.machines.router.run(...this.curlAt(address()), ...command.slice(1));
    return new GiteaVisitor(run, `https://${host}`, this.#rootFile());
  }

  #rootFile(): string {
    return (this.#pebble as Pebble).rootFile;
  }
}

/** Puts the token of `init` into a block of the page, which must begin with the line that `init` has printed. */
export function withToken(block: string, initOutput: string): string {
  const [line = "", token = ""] = /^revoada join (rvd1\S+).*/m.exec(initOutput) ?? [];
  const filled = block.replace("rvd1…", token);
  expect(filled.slice(0, line.length || undefined), initOutput).toBe(line);
  return filled;
}

/** At the first attempt, the app takes a record and has all that it has acknowledged. */
export async function expectServed(visitor: Visitor): Promise<void> {
  await visitor.write();
  expect(await visitor.takeLost(), "lost write").toEqual([]);
}
