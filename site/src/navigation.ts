/** The sidebar. It follows `docs/README.md` and the workspace, so a new page or package needs no entry here. */
import { posix } from "node:path";
import type { DefaultTheme } from "vitepress";
import { publishedPackages, readSource, sourceFiles, workspacePackages } from "../../tools/workspace.ts";
import { interfaceGroups } from "./interfaces.ts";
import { pageFileOf } from "./paths.ts";

type Item = DefaultTheme.SidebarItem;

function linkTo(path: string, text = /^# (.+)/m.exec(readSource(path))?.[1] ?? path): Item {
  return { text: text.replaceAll("`", ""), link: `/${pageFileOf(path)}` };
}

/** The links in a line. In a row of a table, they are grouped under its first cell. */
function itemsOf(line: string): Item[] {
  const links = [...line.matchAll(/\[([^\]]+)\]\(([^):#]+\.md)[^)]*\)/g)];
  const items = links.map(([, text, path = ""]) => linkTo(posix.join("docs", path), text));
  const label = /^\|([^|[]+)\|/.exec(line)?.[1]?.trim();
  if (label === undefined || items.length < 2) return items;
  return [{ text: label.charAt(0).toUpperCase() + label.slice(1), collapsed: true, items }];
}

/** One group for each section of the manual's table of contents. */
export function manualSections(contents: string): Item[] {
  const [, ...sections] = contents.split(/^## /m);
  return sections.map((section) => {
    const [text = "", ...lines] = section.split("\n");
    return { text, items: lines.flatMap(itemsOf) };
  });
}

function packageItem(folder: string): Item {
  const items = sourceFiles(`${folder}/docs`, (path) => path.endsWith(".md")).map((path) => linkTo(path));
  return {
    ...linkTo(`${folder}/README.md`, posix.basename(folder)),
    ...(items.length > 0 && { collapsed: true, items }),
  };
}

export function sidebar(): Item[] {
  const interfaces = Object.entries(interfaceGroups).map(([text, group]) => ({
    text,
    collapsed: true,
    items: group.map(({ name }) => ({ text: name, link: `/interfaces/${name}` })),
  }));
  const libraries = publishedPackages().filter(({ folder }) => folder.startsWith("packages/"));
  const examples = workspacePackages().filter(({ folder }) => folder.startsWith("examples/"));
  return [
    ...manualSections(readSource("docs/README.md")),
    { text: "Interfaces", link: "/interfaces/", items: interfaces },
    { text: "Packages", collapsed: true, items: libraries.map(({ folder }) => packageItem(folder)) },
    { text: "Examples", collapsed: true, items: examples.map(({ folder }) => packageItem(folder)) },
  ];
}
