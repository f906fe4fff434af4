import { existsSync } from "node:fs";
import { release } from "node:os";
import { join } from "node:path";
import { whyTooOld } from "@revoada/pod-network/internal";
import { hasProgram, outputOf, readIfPresent } from "../service/system.ts";
import { failed, type Finding, ok, orOk, warning } from "./finding.ts";
import { type Subject, usesContainers, usesPodNetwork } from "./subject.ts";

/** Whether a module is loaded, built in or installed. Undefined without the kernel's lists, as in a container. */
export function hasModule(name: string, root = "/"): boolean | undefined {
  if (existsSync(join(root, "sys/module", name))) return true;
  const lists = ["modules.builtin", "modules.dep"].flatMap(
    (list) => readIfPresent(join(root, "lib/modules", release(), list)) ?? [],
  );
  return lists.length === 0 ? undefined : lists.some((list) => list.includes(`/${name}.ko`));
}

export async function checkKernel({ config, isRoot }: Subject, root = "/"): Promise<readonly Finding[]> {
  const hasNetwork = usesPodNetwork(config);
  const missing = [
    ...(usesContainers(config) ? ["overlay"] : []),
    ...(hasNetwork ? ["bridge", "br_netfilter", "veth", "nf_tables"] : []),
    ...(config.podNetwork === "vxlan" ? ["vxlan"] : []),
  ].filter((name) => hasModule(name, root) === false);
  const problems: Finding[] = [];
  if (missing.length > 0)
    problems.push(
      failed(
        `Linux ${release()} lacks the modules ${missing.join(", ")}`,
        "boot your distribution's standard kernel; on Ubuntu, install its linux-modules-extra package",
      ),
    );
  const tooOld = hasNetwork && hasProgram("nft") ? await whyTooOld() : undefined;
  // Only root can try whether the features were backported.
  if (tooOld !== undefined)
    problems.push((isRoot ? failed : warning)(tooOld, "upgrade the system: Debian 12 has both"));
  if (isRoot && hasNetwork && usesContainers(config)) problems.push(...checkBridgeFamily());
  return orOk(problems, `Linux ${release()}`);
}

/** The family is no module of its own. With `--check`, the kernel tries a chain and commits nothing. */
export function checkBridgeFamily(run: typeof outputOf = outputOf): readonly Finding[] {
  const chain = "chain probe { type filter hook forward priority 0; }";
  const accepts = (family: string): boolean =>
    run("nft", "--check", `table ${family} revoada-probe {\n${chain}\n}`) !== undefined;
  // Other checks report an `nft` that does not work at all.
  if (accepts("bridge") || !accepts("ip")) return [];
  return [
    warning(
      "nftables lacks the bridge family, so pods cannot start here once the cluster enforces a NetworkPolicy",
      "boot a kernel with CONFIG_NF_TABLES_BRIDGE, such as your distribution's standard one",
    ),
  ];
}

export function checkCgroups({ config }: Subject, root = "/"): readonly Finding[] {
  const directory = join(root, "sys/fs/cgroup");
  const unified = readIfPresent(join(directory, "cgroup.controllers"))?.split(/\s/);
  const version = unified === undefined ? "v1" : "v2";
  const needed = ["cpu", "memory", "pids"];
  const missing = needed.filter((name) => !(unified?.includes(name) ?? existsSync(join(directory, name, "tasks"))));
  if (missing.length === 0) return [ok(`${version} with ${needed.join(", ")}`)];
  return [
    (usesContainers(config) ? failed : warning)(
      `${version} without ${missing.join(", ")}: the limits of pods cannot be enforced`,
      "remove cgroup_disable from the kernel's command line, or on a Raspberry Pi add cgroup_enable=memory to cmdline.txt, and reboot",
    ),
  ];
}
