/** Reads `--login`, `--allow` and `--public`. */
import { hint } from "@revoada/utils";
import type { Context } from "../context.ts";
import type { GuardObjects } from "./steps.ts";
import { listOf, loginFault, networksFault } from "./values.ts";

/** What the flags of one run say of a service or the project. `login` is the name of a Secret. Both it and `allow` may be `none`. */
export interface Statement {
  login?: string;
  allow?: string;
  public?: true;
}

/** By the service's name. The project's has the empty one. */
export function readAccessFlags(context: Context, objects: GuardObjects): ReadonlyMap<string, Statement> {
  const { options, report, services } = context;
  const statements = new Map<string, Statement>();
  const statementOf = (flag: string, name: string): Statement => {
    if (services.has(name) || (name === "" && flag !== "--public")) return statements.getOrInsert(name, {});
    report.refuse(flag, `"${name}" is not among the project's services${hint(name, [...services.keys()])}`);
    return {};
  };
  for (const key of ["login", "allow"] as const) {
    // A hash may end in = too.
    const parts = (options.flags?.[key] ?? []).map((text) => /^(?:([^:=]+)=)?(.*)$/s.exec(text) ?? []);
    for (const [name, group] of Map.groupBy(parts, ([, service = ""]) => service)) {
      const value = group.map((part) => part[2]).join();
      const fault = value === "none" ? undefined : (key === "login" ? loginFault : networksFault)(value);
      if (fault !== undefined) report.refuse(`--${key}`, fault);
      else if (key === "allow" || value === "none") statementOf(`--${key}`, name)[key] = listOf(value).join();
      else statementOf("--login", name).login = objects.addLogin(listOf(value));
    }
  }
  for (const name of options.flags?.public ?? []) {
    const statement = statementOf("--public", name);
    if ([statement.login, statement.allow].some((value) => value !== undefined && value !== "none"))
      report.refuse("--public", `${name} cannot be public and have --login or --allow`);
    statement.public = true;
  }
  return statements;
}
