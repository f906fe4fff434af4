/** Reads what `iptables --list-rules` prints; see iptables-extensions(8). */
import { masqueradeBit } from "../port-rules.ts";
import { type Chain, type Condition, isInNetwork, type Packet, type Table, type Verdict } from "./packet-filter.ts";

type Test = (packet: Packet, value: string) => boolean;

const hasPort: Test = ({ port }, value) =>
  value.split(",").some((range) => {
    const [first = 0, last = first] = range.split(":").map(Number);
    return first <= port && port <= last;
  });
const hasState: Test = ({ isTranslated }, value) =>
  value.split(",").some((state) => state === "NEW" || (state === "DNAT" && isTranslated));
const isLink = (link: string, value: string): boolean =>
  value.endsWith("+") ? link.startsWith(value.slice(0, -1)) : link === value;
const always: Test = () => true;

const tests: ReadonlyMap<string, Test> = new Map<string, Test>([
  ["-p", ({ protocol }, value) => value === protocol],
  ["-s", ({ source }, value) => isInNetwork(source, value)],
  ["-d", ({ destination }, value) => isInNetwork(destination, value)],
  ["-i", ({ inLink }, value) => isLink(inLink, value)],
  ["-o", ({ outLink }, value) => isLink(outLink, value)],
  ["--dport", hasPort],
  ["--dports", hasPort],
  ["--ctstate", hasState],
  ["--state", hasState],
  ["--dst-type", ({ hook }, value) => value.includes(hook === "input" ? "LOCAL" : "UNICAST")],
  ["--tcp-flags", (_, value) => value.endsWith(" SYN")],
  ["--mark", ({ isTranslated }, value) => isTranslated && value === `${masqueradeBit}/${masqueradeBit}`],
  ["-m", always],
  ["--comment", always],
  ["--limit", always],
  ["--limit-burst", always],
]);

const verdicts: ReadonlyMap<string, Verdict> = new Map<string, Verdict>([
  ["ACCEPT", { type: "accept" }],
  ["DROP", { type: "drop" }],
  ["REJECT", { type: "drop" }],
  ["RETURN", { type: "return" }],
]);

function conditionsOf(matches: string): readonly Condition[] {
  return Array.from(matches.matchAll(/(! )?(-\S+)((?: [^-!\s]\S*)*)/g), ([, negation, option = "", value = ""]) => {
    const test = tests.get(option);
    return (packet) => test && test(packet, value.trim()) === (negation === undefined);
  });
}

/** The table `filter`. */
export function parseIptables(name: string, listing: string): Table {
  const chains = new Map<string, Chain>();
  // A comment may hold anything.
  for (const line of listing.replaceAll(/"(?:[^"\\]|\\.)*"/g, "text").split("\n")) {
    const [command, chain = "", policy] = line.split(" ");
    if (command === "-P")
      chains.set(chain, { hook: chain.toLowerCase(), dropsByDefault: policy === "DROP", rules: [] });
    if (command === "-N") chains.set(chain, { dropsByDefault: false, rules: [] });
    const [, matches = "", how, target] = /^-A \S+(.*?) -([jg]) (\S+)/.exec(line) ?? [];
    if (target === undefined) continue;
    // Other targets, such as LOG, pass the packet on, as a chain without rules does.
    const verdict = verdicts.get(target) ?? { type: how === "j" ? "jump" : "goto", chain: target };
    chains.get(chain)?.rules.push({ conditions: conditionsOf(matches), verdict });
  }
  return { name, chains, listing };
}
