/** `npm run pack`: builds every published package and writes it to `tarballs/`, ready for `npm install ./tarballs/*.tgz`. */
import { rmSync } from "node:fs";
import { packPackages, tarballDirectory } from "./tarballs.ts";
import { publishedPackages } from "./workspace.ts";

const packages = publishedPackages();
rmSync(tarballDirectory, { recursive: true, force: true });
packPackages(packages);
process.stdout.write(
  `${packages.length} packages are in tarballs; npm install --global ./tarballs/*.tgz installs the command revoada\n`,
);
