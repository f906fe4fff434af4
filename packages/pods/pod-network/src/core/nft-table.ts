export const tableName = "ip revoada";
export const bridgeName = "revoada0";
export const vxlanId = 7276;
export const vxlanPort = 4789;

export interface Chain {
  /** The declaration of a base chain. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

/** Values by key. In a set, they are empty. */
type Elements = ReadonlyMap<string, string>;

/** The content of an nftables table. */
export interface Table {
  readonly chains: Map<string, Chain>;
  /** Sets and maps. The kernel fills those without `elements`. */
  readonly sets: Map<string, { readonly kind: "set" | "map"; readonly type: string; readonly elements?: Elements }>;
}

export function setOf(type: string, keys: readonly string[]): { kind: "set"; type: string; elements: Elements } {
  return { kind: "set", type, elements: new Map(keys.map((key) => [key, ""])) };
}

/** Succeeds whether or not the table exists. */
export const deleteTableScript: string = `add table ${tableName}\ndelete table ${tableName}\n`;

function isSame(a: readonly string[], b: readonly string[] | undefined): boolean {
  return a === b || (a.length === b?.length && a.every((item, index) => item === b[index]));
}

/** The keys of `a` that `b` lacks or maps to another value. */
function differingKeys(a: Elements | undefined, b: Elements | undefined): readonly string[] {
  if (a === b) return [];
  const keys: string[] = [];
  a?.forEach((value, key) => {
    if (b?.get(key) !== value) keys.push(key);
  });
  return keys;
}

/**
 * The script that turns `current` into `next` in one transaction; empty if they are equal. Without `current`, it replaces the table.
 *
 * Touching only what differs keeps updates fast with many Services, and preserves the clients in session affinity sets.
 */
export function updateScript(current: Table | undefined, next: Table, table: string = tableName): string {
  const declare = current === undefined ? ["add", "delete", "add"].map((verb) => `${verb} table ${table}`) : [];
  const fill: string[] = [];
  const remove: string[] = [];
  for (const [name, { hook, rules }] of next.chains) {
    const before = current?.chains.get(name);
    if (isSame(rules, before?.rules)) continue;
    if (before !== undefined) declare.push(`flush chain ${table} ${name}`);
    else declare.push(`add chain ${table} ${name}${hook === undefined ? "" : ` { ${hook}; }`}`);
    for (const rule of rules) fill.push(`add rule ${table} ${name} ${rule}`);
  }
  for (const [name, { kind, type, elements }] of next.sets) {
    const before = current?.sets.get(name);
    if (before === undefined) declare.push(`add ${kind} ${table} ${name} { type ${type}; }`);
    const removed = differingKeys(before?.elements, elements);
    const added = differingKeys(elements, before?.elements).map((key) =>
      kind === "map" ? `${key} : ${elements?.get(key) ?? ""}` : key,
    );
    if (removed.length > 0) declare.push(`delete element ${table} ${name} { ${removed.join(", ")} }`);
    if (added.length > 0) fill.push(`add element ${table} ${name} { ${added.join(", ")} }`);
  }
  for (const name of current?.chains.keys() ?? []) {
    if (next.chains.has(name)) continue;
    // Obsolete chains refer to each other, so all are emptied before any is deleted.
    declare.push(`flush chain ${table} ${name}`);
    remove.push(`delete chain ${table} ${name}`);
  }
  for (const [name, { kind }] of current?.sets ?? [])
    if (!next.sets.has(name)) remove.push(`delete ${kind} ${table} ${name}`);
  return [...declare, ...fill, ...remove].map((line) => `${line}\n`).join("");
}
