/** Makes the Debian package. */
import { hash } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { root } from "../workspace.ts";
import type { Architecture } from "./node-binary.ts";
import { shells } from "./program-tree.ts";
import { runProgram } from "./programs.ts";

const debianArchitectures: Readonly<Record<Architecture, string>> = { x64: "amd64", arm64: "arm64" };

/**
 * What Node is linked against. As plain dependencies, they would let dpkg unpack an upgrade that it cannot configure. If no mirror has them,
 * `apt --fix-broken install` then removes the package, and stops the node.
 */
const preDepends = ["libatomic1", "libc6 (>= 2.28)", "libgcc-s1", "libstdc++6"];
/** What `revoada init` checks for, backups and standby volumes. */
const recommends = [
  "btrfs-progs",
  "ca-certificates",
  "conntrack",
  "containerd | containerd.io",
  "containernetworking-plugins",
  "iproute2",
  "iputils-arping",
  "libnss-systemd",
  "nftables",
  "restic",
  "systemd-timesyncd | time-daemon",
  // A kernel package that has the module provides the second.
  "wireguard-go | wireguard-modules",
  "wireguard-tools",
];
const suggests = ["bash-completion", "lego", "nfs-common"];

const completionPaths: Readonly<Record<(typeof shells)[number], string>> = {
  bash: "usr/share/bash-completion/completions/revoada",
  zsh: "usr/share/zsh/vendor-completions/_revoada",
  fish: "usr/share/fish/vendor_completions.d/revoada.fish",
};

const dhclientHook = "etc/dhcp/dhclient-enter-hooks.d/revoada";
/** The hooks run in the order of their names, and those of the boot loaders begin with `zz-`. */
const kernelHook = "etc/kernel/postinst.d/zzz-revoada";

const pages = ["CHANGELOG.md", "docs/upgrading.md", "docs/releases"];

/** Each maintainer script, and the files that run before its own lines. */
const scripts = {
  postinst: ["releases.sh", "service.sh", "activate.sh"],
  prerm: ["service.sh"],
  postrm: ["releases.sh", "service.sh", "deactivate.sh"],
};

/** What to make a package of. */
export interface DebOptions {
  /** The program, with Node. */
  readonly program: string;
  readonly version: string;
  readonly architecture: Architecture;
  /** An empty directory to assemble it in. */
  readonly staging: string;
  /** The directory to write it to. */
  readonly output: string;
  readonly isQuick: boolean;
}

/** Resolves with the path of the package. */
export async function buildDeb({ program, architecture, staging, output, ...options }: DebOptions): Promise<string> {
  // A tilde sorts before the release, as a prerelease should.
  const version = options.version.replace("-", "~");
  const place = (path: string): string => {
    mkdirSync(dirname(join(staging, path)), { recursive: true });
    return join(staging, path);
  };
  const completions = join(program, "completions");
  cpSync(program, place("usr/lib/revoada/package"), { recursive: true, filter: (path) => path !== completions });
  symlinkSync("../lib/revoada/current/revoada", place("usr/bin/revoada"));
  for (const shell of shells) cpSync(join(completions, `revoada.${shell}`), place(completionPaths[shell]));
  writeFileSync(place("usr/share/doc/revoada/copyright"), copyright(program));
  for (const page of pages)
    cpSync(join(root, page), place(`usr/share/doc/revoada/${basename(page)}`), { recursive: true });
  cpSync(join(import.meta.dirname, "debian/dhclient-hook"), place(dhclientHook));
  cpSync(join(import.meta.dirname, "debian/kernel-hook"), place(kernelHook));

  const files = readdirSync(staging, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .toSorted();
  const sums = files.map((path) => `${hash("md5", readFileSync(path))}  ${relative(staging, path)}\n`);
  const sizeKiB = files.reduce((sum, path) => sum + Math.ceil(statSync(path).size / 1024), 0);
  writeFileSync(place("DEBIAN/md5sums"), sums.join(""));
  writeFileSync(place("DEBIAN/conffiles"), `/${dhclientHook}\n/${kernelHook}\n`);
  writeFileSync(place("DEBIAN/control"), control(version, architecture, sizeKiB));
  for (const [name, first] of Object.entries(scripts))
    writeFileSync(place(`DEBIAN/${name}`), maintainerScript(name, first, version), { mode: 0o755 });

  const file = join(output, `revoada_${version}_${debianArchitectures[architecture]}.deb`);
  await runProgram("dpkg-deb", ["--root-owner-group", "-Zzstd", options.isQuick ? "-z1" : "-z12", "-b", staging, file]);
  return file;
}

function control(version: string, architecture: Architecture, sizeKiB: number): string {
  return `Package: revoada
Version: ${version}
Architecture: ${debianArchitectures[architecture]}
Maintainer: The Revoada project
Installed-Size: ${sizeKiB}
Pre-Depends: ${preDepends.join(", ")}
Recommends: ${recommends.join(", ")}
Suggests: ${suggests.join(", ")}
Section: admin
Priority: optional
Description: turns equal machines into one cluster
 Revoada runs containers and processes on a cluster that replaces lost machines
 by itself, and serves the APIs of Kubernetes, Nomad, systemd, supervisord and
 etcd. Installing it starts nothing: run "revoada init" or "revoada join".
`;
}

function copyright(program: string): string {
  return `${readFileSync(join(program, "licenses/NOTICE"), "utf8")}
Revoada is licensed under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0.
The licences of Node and of the bundled libraries are in /usr/lib/revoada/package/licenses.
`;
}

function maintainerScript(name: string, first: readonly string[], version: string): string {
  const pathOf = (file: string): string => join(import.meta.dirname, "debian", file);
  const own = readFileSync(pathOf(name), "utf8").replace(/^#!.*\n/, "");
  const parts = ["#!/bin/sh\nset -e\n", ...first.map((file) => readFileSync(pathOf(file), "utf8")), own];
  return parts.join("\n").replaceAll("@VERSION@", version);
}
