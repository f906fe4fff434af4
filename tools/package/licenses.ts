/** The licences of the libraries in a package. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Manifest } from "../workspace.ts";
import { PackagingError } from "./programs.ts";

const licenseFile = /^(licen[cs]e|copying|copyright|notice)/i;

/** One section for each library, given by its folder. Throws for one whose terms cannot be passed on. */
export function libraryLicenses(folders: Iterable<string>): string {
  const sections = new Set(Array.from(folders, sectionOf));
  return [...sections].toSorted().join(`\n${"-".repeat(80)}\n\n`);
}

function sectionOf(folder: string): string {
  const { name, version, license = "" } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest;
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && licenseFile.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), "utf8").trim());
  if (texts.length === 0) {
    // Unlike most others, this licence has the same text for every author.
    if (!license.split(" OR ").includes("Apache-2.0"))
      throw new PackagingError(`${name}@${version} has no licence file, and its licence is "${license}"`);
    texts.push("Used under the Apache License 2.0, whose text is in the file LICENSE.");
  }
  return `${name} ${version} (${license})\n\n${texts.join("\n\n")}\n`;
}
