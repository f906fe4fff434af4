/** Remedies in the words of the tool that manages the rules. Each outlasts a reboot. */
import { masqueradeBit } from "@revoada/pod-network/internal";
import type { Need } from "./needs.ts";

const atBoot = "also in the file that restores your rules at boot, such as /etc/iptables/rules.v4";

function toolOf(rules: string): "firewalld" | "ufw" | "iptables" | "nftables" {
  if (rules.includes("firewalld")) return "firewalld";
  // Other chains of ufw stay when it is turned off.
  if (rules.includes("ufw-user-input")) return "ufw";
  return /INPUT|FORWARD/.test(rules) ? "iptables" : "nftables";
}

/** Docker moves its own chain to the top of `FORWARD` whenever it starts. */
function forwardChainOf(rules: string): string {
  return rules.includes("-A FORWARD -j DOCKER-USER") ? "DOCKER-USER" : "FORWARD";
}

/** Renders the ports of each protocol. `dash` joins the ends of a range. */
function byProtocol(
  needs: readonly Need[],
  dash: string,
  render: (protocol: string, ports: readonly string[]) => string,
): readonly string[] {
  return Array.from(
    Map.groupBy(needs, ({ protocol }) => protocol),
    ([protocol, group]) => render(protocol, [...new Set(group.map(({ ports }) => ports.join(dash)))]),
  );
}

/** The commands that let pods through the firewall with these rules. */
export function forwardingRemedy(rules: string, range: string): string {
  const chain = forwardChainOf(rules);
  return {
    firewalld: `firewall-cmd --permanent --zone=trusted --add-source=${range} && firewall-cmd --reload`,
    ufw: `ufw allow from ${range} && ufw route allow from ${range} && ufw route allow to ${range}`,
    iptables: `iptables -I ${chain} -s ${range} -j ACCEPT && iptables -I ${chain} -d ${range} -j ACCEPT, ${atBoot}`,
    nftables: `add "ip saddr ${range} accept" and "ip daddr ${range} accept" to its forward chain in /etc/nftables.conf, and reload that`,
  }[toolOf(rules)];
}

/** The commands that let the clients of Services pass through to ports in a network. */
export function transitRemedy(rules: string, network: string, needs: readonly Need[]): string {
  switch (toolOf(rules)) {
    case "firewalld":
      return "firewall-cmd --permanent --add-forward && firewall-cmd --reload";
    case "ufw":
      return byProtocol(
        needs,
        ":",
        (protocol, ports) => `ufw route allow proto ${protocol} to ${network} port ${ports.join(",")}`,
      ).join(" && ");
    case "iptables":
      return `iptables -I ${forwardChainOf(rules)} -m connmark --mark ${masqueradeBit}/${masqueradeBit} -j ACCEPT, ${atBoot}`;
    case "nftables":
      return `add "ct status dnat accept" to its forward chain in /etc/nftables.conf, and reload that`;
  }
}

/** The commands that open ports to a network. */
export function openingRemedy(rules: string, network: string, needs: readonly Need[]): string {
  switch (toolOf(rules)) {
    case "firewalld": {
      const flags = needs.map(
        ({ protocol, ports }) =>
          `--add-rich-rule='rule family=ipv4 source address=${network} port port=${ports.join("-")} protocol=${protocol} accept'`,
      );
      return `firewall-cmd --permanent ${flags.join(" ")} && firewall-cmd --reload`;
    }
    case "ufw":
      return byProtocol(
        needs,
        ":",
        (protocol, ports) => `ufw allow proto ${protocol} from ${network} to any port ${ports.join(",")}`,
      ).join(" && ");
    case "iptables": {
      const commands = byProtocol(
        needs,
        ":",
        (protocol, ports) =>
          `iptables -I INPUT -s ${network} -p ${protocol} -m multiport --dports ${ports.join(",")} -j ACCEPT`,
      );
      return `${commands.join(" && ")}, ${atBoot}`;
    }
    case "nftables": {
      const lines = byProtocol(
        needs,
        "-",
        (protocol, ports) => `"ip saddr ${network} ${protocol} dport { ${ports.join(", ")} } accept"`,
      );
      return `add ${lines.join(" and ")} to its input chain in /etc/nftables.conf, and reload that`;
    }
  }
}
