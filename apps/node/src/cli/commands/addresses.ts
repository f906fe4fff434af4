import { FabricError } from "@revoada/fabric";
import { addressList, type AddressOrder, type AddressReport, addressSet } from "@revoada/pod-host/internal/client";
import type { CommandSpec, Invocation } from "../command.ts";
import { type Cell, type Paint, renderTable } from "../output.ts";
import { clientFlags, onNode, show } from "./common.ts";

function renderSettings({ pool, free, api, witness, loadBalancer }: AddressReport): string {
  return [
    `pool           ${pool.length === 0 ? "none" : `${pool.join(", ")} (${free} free)`}`,
    `api            ${api ?? "none"}`,
    `witness        ${witness}`,
    `load balancer  ${loadBalancer ? "on" : "off"}`,
    "",
  ].join("\n");
}

/** What an order has moved, and what only the owner can change. */
function renderMoves({ moves = [], api, formerApi, formerWitness }: AddressReport, paint: Paint): string {
  const rows = moves.map(({ from, to, users }) => [`${from} → ${to ?? "no address of its own"}`, users.join(", ")]);
  if (formerApi !== undefined && !moves.some(({ users }) => users.includes("api")))
    rows.unshift([`${formerApi} → ${api ?? "the nodes' addresses"}`, "api"]);
  if (formerWitness !== undefined) rows.push([`${formerWitness} → the gateway`, "witness"]);
  if (rows.length === 0) return "";
  const pinned = moves.flatMap((move) => (move.to === undefined ? [] : move.pinned));
  const homeless = moves.flatMap(({ to, users }) => (to === undefined ? users : []));
  const chores = [
    moves.length > 0 && "change the DNS records and the router's port forwarding that name an old address",
    formerApi !== undefined && "replace each kubeconfig: revoada kubeconfig",
    formerWitness !== undefined && "if the witness has a new address, name it: revoada address set --witness ADDRESS",
    homeless.length > 0 && `see whether ${homeless.join(", ")} can share an address: revoada address list`,
  ].flatMap((chore) => (chore === false ? [] : `  - ${chore}\n`));
  const files =
    pinned.length === 0
      ? ""
      : `\nThe files of ${pinned.join(", ")} can stay as they are: the old address now stands for the new one.\n`;
  return `\n${renderTable(["MOVED", "USED BY"], rows, paint)}\nLeft for you to do:\n${chores.join("")}${files}`;
}

function render(report: AddressReport, paint: Paint): string {
  const warning = (text: string | undefined): Cell => (text === undefined ? "-" : { text, style: "yellow" });
  const rows = [
    ...report.addresses.map(({ address, users, holder = "-", witnesses, problem }) => [
      ...[address, users.join(", "), holder, witnesses.join(", ") || "-"],
      warning(problem),
    ]),
    ...report.pending.map(({ service, reason }) => ["pending", service, "-", "-", warning(reason)]),
  ];
  const table = renderTable(["ADDRESS", "USED BY", "HOLDER", "WITNESSES", "PROBLEM"], rows, paint);
  // A remedy without a pool only leads back to this list.
  const remedy = report.addresses.find((one) => one.remedy?.includes("--pool"))?.remedy;
  return renderSettings(report) + (rows.length === 0 ? "" : `\n${table}`) + (remedy ? `\n${remedy}\n` : "");
}

function orderOf(invocation: Invocation): AddressOrder {
  const ranges = invocation.values("pool").flatMap((value) => value.split(","));
  const order = {
    pool: ranges.length === 0 ? undefined : ranges.join() === "none" ? [] : ranges.map((range) => range.trim()),
    api: invocation.value("api"),
    witness: invocation.value("witness"),
    loadBalancer: invocation.has("load-balancer") ? invocation.value("load-balancer") === "on" : undefined,
  };
  if (Object.values(order).every((value) => value === undefined))
    throw new FabricError("ADDRESS_INVALID", "nothing to set: give --pool, --api, --witness or --load-balancer");
  if (invocation.has("force") && order.pool === undefined)
    throw new FabricError("ADDRESS_INVALID", "--force applies only to --pool");
  return { ...order, force: invocation.has("force"), dryRun: invocation.has("dry-run") };
}

/** `revoada address set` and `list`. */
export const addressCommands: readonly CommandSpec[] = [
  {
    path: ["address", "set"],
    summary: "give the cluster floating addresses, or turn its load balancer off",
    details: [
      "The APIs and each LoadBalancer Service get an address of the pool, which moves to another node when its holder fails.",
      "Choose unused addresses in the nodes' subnet that no DHCP server hands out. Flags that are left out keep their values.",
      "A new pool takes the place of the old one: the APIs and each Service keep their position in it, also those that name an old address.",
    ],
    flags: [
      {
        name: "pool",
        value: "RANGE",
        repeatable: true,
        summary: "FIRST-LAST, a CIDR, one address, or none; replaces the pool; repeatable",
      },
      {
        name: "api",
        value: "ADDRESS",
        summary: "the address of the APIs, auto for the first of the pool, or none (default: auto)",
      },
      {
        name: "witness",
        value: "ADDRESS",
        summary: "the host that a holder without a quorum must reach, auto for the gateway, or none (default: auto)",
      },
      {
        name: "load-balancer",
        value: "MODE",
        choices: ["on", "off"],
        summary: "off leaves LoadBalancer Services to MetalLB or kube-vip (default: on)",
      },
      { name: "force", summary: "set a pool that no node can hold yet, or that has no place for a loadBalancerIP" },
      { name: "dry-run", summary: "check the change without making it" },
      ...clientFlags,
    ],
    examples: [
      { command: "revoada address set --pool 192.0.2.100-192.0.2.110", meaning: "one for the APIs, ten for Services" },
      { command: "revoada address set --pool 198.51.100.100-198.51.100.110", meaning: "move them all to a new subnet" },
      { command: "revoada address set --load-balancer off", meaning: "before installing MetalLB" },
    ],
    run: onNode(async (invocation, node) => {
      const order = orderOf(invocation);
      const { signal } = invocation.io;
      const report = await addressSet.call(node.control, order, { signal });
      show(
        invocation,
        report,
        (paint) =>
          renderSettings(report) + renderMoves(report, paint) + (order.dryRun ? "dry run: nothing was changed\n" : ""),
      );
    }),
  },
  {
    path: ["address", "list"],
    summary: "list the floating addresses with their users, holders and problems",
    flags: clientFlags,
    examples: [{ command: "revoada address list", meaning: "works without a quorum too" }],
    run: onNode(async (invocation, node) => {
      const { signal } = invocation.io;
      const report = await addressList.call(node.control, undefined, { signal });
      show(invocation, report, (paint) => render(report, paint));
    }),
  },
];
