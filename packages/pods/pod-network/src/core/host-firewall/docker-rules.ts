/** The rules that let this package's traffic past the policy `DROP` that Docker gives the chain `FORWARD`. All of them are text of `iptables --list-rules`. */
import { bridgeName } from "../nft-table.ts";
import { masqueradeBit } from "../port-rules.ts";
import type { Listener } from "../listener.ts";

const ownChain = "REVOADA";
const userChain = "DOCKER-USER";
const jump = `-j ${ownChain}`;
const ofServices = `-m connmark --mark ${masqueradeBit}/${masqueradeBit}`;
/** These count the packets that they see. */
const statefulMatch = /(^| )-m (hashlimit|limit|recent|connlimit|quota|statistic|nfacct) /;
/** The order in which iptables lists a rule. It checks the matches in that order, too. */
const ruleParts = /^((?:(?:! )?-[sd] \S+ )*)((?:! )?-i \S+ )?((?:! )?-o \S+ )?((?:! )?-p \S+ )?(.*)$/;

function rulesIn(chain: string, lines: readonly string[]): readonly string[] {
  const prefix = `-A ${chain} `;
  return lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
}

function isOwnJump(rule: string): boolean {
  return rule === jump || rule.endsWith(` ${jump}`);
}

/** While ufw is on, the policy is the owner's choice, and rules in Docker's chain would come before ufw's. */
function isNeeded(lines: readonly string[]): boolean {
  return lines.includes("-P FORWARD DROP") && lines.includes(`-N ${userChain}`) && !lines.includes("-N ufw-user-input");
}

/** The bridges of Docker's networks, whose names are free, as Docker's own chains have them. */
function dockerBridges(lines: readonly string[]): readonly string[] {
  const names = lines
    .filter((line) => /^-A DOCKER-(ISOLATION|FORWARD|BRIDGE|INTERNAL)/.test(line))
    .flatMap((line) => Array.from(line.matchAll(/ -[io] (\S+)/g), ([, name = ""]) => name));
  return [...new Set(names)].toSorted();
}

function ownRules(lines: readonly string[]): readonly string[] {
  return [
    // Docker decides about its containers, or pods would reach ports that are not published.
    ...dockerBridges(lines).flatMap((name) => [`-i ${name} -j RETURN`, `-o ${name} -j RETURN`]),
    `-i ${bridgeName} -j ACCEPT`,
    `-o ${bridgeName} -j ACCEPT`,
    // A Service's client and its endpoint may both be on other machines.
    `${ofServices} -j ACCEPT`,
  ];
}

/** The jumps for the packets that an owner's rule matches. A match that counts packets must not see Docker's twice. */
function jumpsFor(matches: string): readonly string[] {
  if (!statefulMatch.test(matches)) return [`${matches}${jump}`];
  const [, addresses = "", from, to, protocol = "", rest = ""] = ruleParts.exec(matches) ?? [];
  const ours = [
    `${from ?? ""}${to ?? ""}${protocol}${ofServices} `,
    ...(from === undefined ? [`-i ${bridgeName} ${to ?? ""}${protocol}`] : []),
    ...(to === undefined ? [`${from ?? ""}-o ${bridgeName} ${protocol}`] : []),
  ];
  return ours.map((limit) => `${addresses}${limit}${rest}${jump}`);
}

/** Adds a jump wherever the owner's rules let a packet go on: before each `RETURN`, and at the end. So what the owner drops stays dropped. */
function withJumps(owners: readonly string[]): readonly string[] {
  const rules = owners.flatMap((rule) => {
    const matches = /^(.* )?-j RETURN$/.exec(rule);
    return matches === null ? [rule] : [...jumpsFor(matches[1] ?? ""), rule];
  });
  return owners.includes("-j RETURN") ? rules : [...rules, jump];
}

/** The listing of the table `filter` without this package's rules. */
export function withoutDockerRules(listing: string): string {
  const isOwn = (line: string): boolean =>
    line === `-N ${ownChain}` ||
    line.startsWith(`-A ${ownChain} `) ||
    (line.startsWith(`-A ${userChain} `) && isOwnJump(line));
  return listing
    .split("\n")
    .filter((line) => !isOwn(line))
    .join("\n");
}

/** The listing of the table `filter` as a node of the pod network keeps it. */
export function withDockerRules(listing: string): string {
  const lines = withoutDockerRules(listing).split("\n");
  if (!isNeeded(lines)) return lines.join("\n");
  return [
    `-N ${ownChain}`,
    ...lines.filter((line) => !line.startsWith(`-A ${userChain} `)),
    ...withJumps(rulesIn(userChain, lines)).map((rule) => `-A ${userChain} ${rule}`),
    ...ownRules(lines).map((rule) => `-A ${ownChain} ${rule}`),
  ].join("\n");
}

/** The input of `iptables-restore --noflush` that gives one listing this package's rules of another; empty if it has them. Names no other rule. */
export function restoreScript(currentListing: string, nextListing: string): string {
  const current = currentListing.split("\n");
  const next = nextListing.split("\n");
  const summaryOf = (lines: readonly string[]): string =>
    JSON.stringify([lines.includes(`-N ${ownChain}`), rulesIn(userChain, lines), rulesIn(ownChain, lines)]);
  if (summaryOf(current) === summaryOf(next)) return "";
  const commands = [
    // Creates the chain, or empties it.
    `:${ownChain} - [0:0]`,
    ...rulesIn(ownChain, next).map((rule) => `-A ${ownChain} ${rule}`),
    ...rulesIn(userChain, current)
      .filter(isOwnJump)
      .map((rule) => `-D ${userChain} ${rule}`),
    ...rulesIn(userChain, next).flatMap((rule, index) =>
      isOwnJump(rule) ? `-I ${userChain} ${index + 1} ${rule}` : [],
    ),
    ...(next.includes(`-N ${ownChain}`) ? [] : [`-X ${ownChain}`]),
  ];
  return ["*filter", ...commands, "COMMIT", ""].join("\n");
}

/** The ports that Docker publishes, by a listing of the table `nat`. */
export function publishedPorts(listing: string): readonly Listener[] {
  return rulesIn("DOCKER", listing.split("\n")).flatMap((rule) => {
    const [, protocol, port] = /-p (tcp|udp) .*--dport (\d+) .*-j DNAT /.exec(rule) ?? [];
    const address = /^-d ([\d.]+)\/32 /.exec(rule)?.[1] ?? "";
    return protocol === undefined ? [] : { address, protocol, port: Number(port) };
  });
}
