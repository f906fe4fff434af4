import { expect, test } from "vitest";
import { packagesInstalledBy, withRegistryInstall } from "./install-command.ts";
import { packagesNeededBy, requireNpmVersions } from "./tarballs.ts";
import { isInternal, publishedPackages, readSource, sourceFiles } from "./workspace.ts";

test.for(publishedPackages().filter(({ manifest }) => !isInternal(manifest.name)))(
  "the README of $folder installs it, and what its examples import",
  ({ folder, manifest }) => {
    const readme = readSource(`${folder}/README.md`);
    const named = packagesInstalledBy(readme);
    expect(named, "add the line: npm --prefix /path/to/revoada run add NAME").toContain(manifest.name);
    const installed = packagesNeededBy(named).map((one) => one.manifest.name);
    const imported = readme.match(/(?<=from ")@revoada\/[\w-]+/g) ?? [];
    expect(imported.filter((name) => !installed.includes(name))).toEqual([]);
  },
);

test.for(["raft-alone", "gossip-alone", "content-share"])("the README of %s installs what a copy needs", (name) => {
  const { dependencies } = JSON.parse(readSource(`examples/${name}/package.json`));
  expect(packagesInstalledBy(readSource(`examples/${name}/README.md`))).toEqual(Object.keys(dependencies));
});

test("a package.json that was copied from an example is refused", () => {
  expect(() => requireNpmVersions(readSource("examples/raft-alone/package.json"))).toThrow("delete it");
  const own = { scripts: { all: "workspace:build" }, dependencies: { "@revoada/catalog": "file:catalog.tgz" } };
  expect(() => requireNpmVersions(JSON.stringify(own))).not.toThrow();
});

test("no README installs from npm, which does not have the packages yet", () => {
  const readmes = sourceFiles("", (path) => path.endsWith("README.md"));
  expect(readmes.filter((path) => /^p?npm (install|i|add) .*@revoada\//m.test(readSource(path)))).toEqual([]);
});

test("in a registry, a README installs from that registry", () => {
  const command = "npm --prefix /path/to/revoada run add cluster face-k8s  # from a clone\n";
  expect(withRegistryInstall(command)).toBe("npm install @revoada/cluster @revoada/face-k8s\n");
});
