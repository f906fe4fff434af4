/** Quotes a text as one word of `sh`, unless it is one already. For scripts, and for every value in a command that is printed for a user to run. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
