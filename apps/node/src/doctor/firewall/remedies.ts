/** Remedies in the words of the tool that manages the rules. */
import type { Need } from "./needs.ts";

function toolOf(rules: string): "firewalld" | "ufw" | "iptables" | "nftables" {
  if (rules.includes("firewalld")) return "firewalld";
  if (rules.includes("ufw-")) return "ufw";
  return /INPUT|FORWARD/.test(rules) ? "iptables" : "nftables";
}

/** The commands that let pods through the firewall with these rules. */
export function forwardingRemedy(rules: string, range: string): string {
  const chain = rules.includes("DOCKER-USER") ? "DOCKER-USER" : "FORWARD";
  return {
    firewalld: `firewall-cmd --permanent --zone=trusted --add-source=${range} && firewall-cmd --reload`,
    ufw: `ufw allow from ${range} && ufw route allow from ${range} && ufw route allow to ${range}`,
    iptables: `iptables -I ${chain} -s ${range} -j ACCEPT && iptables -I ${chain} -d ${range} -j ACCEPT, also at each boot`,
    nftables: `add "ip saddr ${range} accept" and "ip daddr ${range} accept" to its forward chain in /etc/nftables.conf, and reload that`,
  }[toolOf(rules)];
}

/** The commands that open ports to a network. */
export function openingRemedy(rules: string, network: string, needs: readonly Need[]): string {
  const forEachProtocol = (dash: string, render: (protocol: string, ports: readonly string[]) => string): string[] =>
    Array.from(
      Map.groupBy(needs, ({ protocol }) => protocol),
      ([protocol, group]) => render(protocol, [...new Set(group.map(({ ports }) => ports.join(dash)))]),
    );
  switch (toolOf(rules)) {
    case "firewalld": {
      const flags = needs.map(
        ({ protocol, ports }) =>
          `--add-rich-rule='rule family=ipv4 source address=${network} port port=${ports.join("-")} protocol=${protocol} accept'`,
      );
      return `firewall-cmd --permanent ${flags.join(" ")} && firewall-cmd --reload`;
    }
    case "ufw":
      return forEachProtocol(
        ":",
        (protocol, ports) => `ufw allow proto ${protocol} from ${network} to any port ${ports.join(",")}`,
      ).join(" && ");
    case "iptables": {
      const commands = forEachProtocol(
        ":",
        (protocol, ports) =>
          `iptables -I INPUT -s ${network} -p ${protocol} -m multiport --dports ${ports.join(",")} -j ACCEPT`,
      );
      return `${commands.join(" && ")}, also at each boot`;
    }
    case "nftables": {
      const lines = forEachProtocol(
        "-",
        (protocol, ports) => `"ip saddr ${network} ${protocol} dport { ${ports.join(", ")} } accept"`,
      );
      return `add ${lines.join(" and ")} to its input chain in /etc/nftables.conf, and reload that`;
    }
  }
}
