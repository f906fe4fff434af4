export const tableName = "ip revoada";

/** The content of an nftables table. */
export interface Table {
  /** `hook` is the declaration of a base chain. */
  readonly chains: Map<string, { readonly hook?: string; readonly rules: readonly string[] }>;
  /** Sets and maps. The kernel fills those without `elements`. */
  readonly sets: Map<
    string,
    { readonly kind: "set" | "map"; readonly type: string; readonly elements?: readonly string[] }
  >;
}

/** Succeeds whether or not the table exists. */
export const deleteTableScript: string = `add table ${tableName}\ndelete table ${tableName}\n`;

function isSame(a: readonly string[], b: readonly string[] | undefined): boolean {
  return a.length === b?.length && a.every((item, index) => item === b[index]);
}

/**
 * The script that turns `current` into `next` in one transaction; empty if they are equal. Without `current`, it replaces the table.
 *
 * Touching only what differs keeps updates fast with many Services, and preserves the clients in session affinity sets.
 */
export function updateScript(current: Table | undefined, next: Table): string {
  const declare = current === undefined ? [deleteTableScript, `add table ${tableName}`] : [];
  const fill: string[] = [];
  const remove: string[] = [];
  for (const [name, { hook, rules }] of next.chains) {
    const before = current?.chains.get(name);
    if (isSame(rules, before?.rules)) continue;
    if (before !== undefined) declare.push(`flush chain ${tableName} ${name}`);
    else declare.push(`add chain ${tableName} ${name}${hook === undefined ? "" : ` { ${hook}; }`}`);
    fill.push(...rules.map((rule) => `add rule ${tableName} ${name} ${rule}`));
  }
  for (const [name, { kind, type, elements = [] }] of next.sets) {
    const before = current?.sets.get(name);
    if (before === undefined) declare.push(`add ${kind} ${tableName} ${name} { type ${type}; }`);
    else if (isSame(elements, before.elements ?? [])) continue;
    else declare.push(`flush ${kind} ${tableName} ${name}`);
    if (elements.length > 0) fill.push(`add element ${tableName} ${name} { ${elements.join(", ")} }`);
  }
  for (const name of current?.chains.keys() ?? []) {
    if (next.chains.has(name)) continue;
    // Obsolete chains refer to each other, so all are emptied before any is deleted.
    declare.push(`flush chain ${tableName} ${name}`);
    remove.push(`delete chain ${tableName} ${name}`);
  }
  for (const [name, { kind }] of current?.sets ?? [])
    if (!next.sets.has(name)) remove.push(`delete ${kind} ${tableName} ${name}`);
  return [...declare, ...fill, ...remove].map((line) => `${line}\n`).join("");
}
