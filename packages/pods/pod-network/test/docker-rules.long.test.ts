/** Runs the real iptables, each case in a network namespace of its own. */
import { execFileSync, spawnSync } from "node:child_process";
import { describe, expect, test } from "vitest";

const source = `${import.meta.dirname}/../src`;
const script = `const { DockerRules, removeDockerRules } = await import("${source}/host-firewall/docker.ts");
  const { droppingFirewall } = await import("${source}/host-checks.ts");
  const list = () => child_process.execFileSync(process.argv[1], ["-S"], { encoding: "utf8" }).split("\\n");
  const rules = new DockerRules({ warn: (message, { error }) => { throw error; } });
  const before = list();
  await rules.sync();
  await rules.sync();
  const synced = list();
  const dropping = await droppingFirewall("10.244.0.0/16", "eth0");
  await removeDockerRules();
  console.log(JSON.stringify({ before, synced, dropping, after: list() }));`;

interface Outcome extends Readonly<Record<"before" | "synced" | "after", readonly string[]>> {
  readonly dropping?: string;
}

const docker = ["-P FORWARD DROP", "-N DOCKER-USER", "-A FORWARD -j DOCKER-USER"];

describe.skipIf(spawnSync("unshare", ["--net", "sh", "-c", "iptables-nft -S && iptables-legacy -S"]).status !== 0).for([
  ["iptables-nft", "ip filter"],
  ["iptables-legacy", "iptables-legacy"],
] as const)("with %s", ([program, table]) => {
  /** Also checks that the removal leaves the rules as they were. */
  function syncAfter(...commands: readonly string[]): Outcome {
    const setUp = commands.map((command) => `${program} ${command}`).join("\n");
    const node = [process.execPath, "--conditions=@revoada/source", "-e", script, program];
    const output = execFileSync("unshare", ["--net", "sh", "-ec", `${setUp}\nexec "$@"`, "-", ...node]);
    const outcome = JSON.parse(output.toString()) as Outcome;
    expect(outcome.after).toEqual(outcome.before);
    return outcome;
  }
  const rulesIn = (chain: string, { synced }: Outcome) =>
    synced.filter((line) => line.startsWith(`-A ${chain} `)).map((line) => line.slice(`-A ${chain} `.length));

  test("pods pass Docker's policy wherever the owner's rules let a packet go on", () => {
    const lan = '-s 10.0.0.0/8 -m comment --comment "my \\"LAN\\""';
    const owners = ["-s 203.0.113.9/32 -j DROP", `${lan} -j RETURN`, "-i eth0 -j DROP", "-j RETURN"];
    const outcome = syncAfter(...docker, ...owners.map((rule) => `-A DOCKER-USER ${rule}`));
    expect(rulesIn("DOCKER-USER", outcome)).toEqual(
      owners.toSpliced(3, 0, "-j REVOADA").toSpliced(1, 0, `${lan} -j REVOADA`),
    );
    expect(outcome.dropping).toBeUndefined();
  });

  test("a copy of an owner's rate limit counts only our packets", () => {
    const limit = "-m hashlimit --hashlimit-upto 5/sec --hashlimit-burst 10 --hashlimit-name web";
    const outcome = syncAfter(...docker, `-A DOCKER-USER -s 10.0.0.0/8 -i eth0 -p tcp ${limit} -j RETURN`);
    expect(rulesIn("DOCKER-USER", outcome)).toEqual([
      `-s 10.0.0.0/8 -i eth0 -p tcp -m connmark --mark 0x1000/0x1000 ${limit} -j REVOADA`,
      `-s 10.0.0.0/8 -i eth0 -o revoada0 -p tcp ${limit} -j REVOADA`,
      `-s 10.0.0.0/8 -i eth0 -p tcp ${limit} -j RETURN`,
      "-j REVOADA",
    ]);
  });

  test("the bridges of Docker 28, which has no RETURN in its chain, are left to Docker", () => {
    const outcome = syncAfter(...docker, "-N DOCKER-FORWARD", "-A DOCKER-FORWARD -i shop -j ACCEPT");
    expect(rulesIn("DOCKER-USER", outcome)).toEqual(["-j REVOADA"]);
    expect(rulesIn("REVOADA", outcome).slice(0, 2)).toEqual(["-i shop -j RETURN", "-o shop -j RETURN"]);
    expect(outcome.dropping).toBeUndefined();
  });

  test.for([
    ["the owner drops them in Docker's chain", [...docker, "-A DOCKER-USER -i eth0 -j DROP"]],
    ["nothing leads to Docker's chain", docker.slice(0, 2)],
  ] as const)("the table is named as dropping pods if %s", ([, commands]) => {
    expect(syncAfter(...commands).dropping).toBe(table);
  });

  test.for([
    ["ufw is on", [...docker, "-N ufw-user-input"], table],
    ["Docker is absent", docker.slice(0, 1), table],
    ["the policy accepts", docker.slice(1), undefined],
  ] as const)("nothing is changed if %s", ([, commands, expected]) => {
    const { before, synced, dropping } = syncAfter(...commands);
    expect(synced).toEqual(before);
    expect(dropping).toBe(expected);
  });
});
