import { FabricError } from "@revoada/fabric";

/** Linux passes at most this much in one argument or variable (`MAX_ARG_STRLEN`, execve(2)). */
const maxTextLength = 128 * 1024;
export const maxTotalLength: number = 4 * 1024 * 1024;

type Values = Readonly<Record<string, string>>;

function tooLong(what: string, limit: number): FabricError {
  return new FabricError("RUNTIME_UNSUPPORTED", `references to variables expand ${what} beyond ${limit} characters`);
}

/**
 * Expands `$(NAME)` and `$$` in one pass. Unknown names are left unchanged. Throws `RUNTIME_UNSUPPORTED` if the references make the text longer than a
 * program can be given.
 */
export function expand(text: string, variables: Values): string {
  const lastClose = text.lastIndexOf(")");
  let result = "";
  let from = 0;
  for (let at = text.indexOf("$"); at >= 0; at = text.indexOf("$", from)) {
    result += text.slice(from, at);
    if (text[at + 1] !== "(" || at > lastClose) {
      result += "$";
      from = at + (text[at + 1] === "$" ? 2 : 1);
      continue;
    }
    from = text.indexOf(")", at) + 1;
    const name = text.slice(at + 2, from - 1);
    const isKnown = Object.hasOwn(variables, name);
    result += isKnown ? variables[name] : text.slice(at, from);
    if (isKnown && result.length > maxTextLength) throw tooLong("one value", maxTextLength);
  }
  return result + text.slice(from);
}

/** Like {@link expand}, with one limit for all texts together. */
export function expander(variables: Values): (text: string) => string {
  let totalLength = 0;
  return (text) => {
    const result = expand(text, variables);
    totalLength += result.length;
    if (totalLength > maxTotalLength) throw tooLong("all values", maxTotalLength);
    return result;
  };
}
