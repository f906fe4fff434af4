/** Character codes that the YAML scanner compares with. */
export const code = {
  /** Past the end of the text. */
  end: -1,
  tab: 0x09,
  lineFeed: 0x0a,
  carriageReturn: 0x0d,
  space: 0x20,
  doubleQuote: 0x22,
  hash: 0x23,
  percent: 0x25,
  ampersand: 0x26,
  singleQuote: 0x27,
  asterisk: 0x2a,
  plus: 0x2b,
  comma: 0x2c,
  minus: 0x2d,
  dot: 0x2e,
  zero: 0x30,
  nine: 0x39,
  colon: 0x3a,
  greaterThan: 0x3e,
  question: 0x3f,
  at: 0x40,
  openBracket: 0x5b,
  backslash: 0x5c,
  closeBracket: 0x5d,
  backtick: 0x60,
  openBrace: 0x7b,
  bar: 0x7c,
  closeBrace: 0x7d,
  exclamation: 0x21,
  nextLine: 0x85,
  lineSeparator: 0x2028,
  paragraphSeparator: 0x2029,
  byteOrderMark: 0xfeff,
} as const;

/** A space or tab. */
export function isBlank(char: number): boolean {
  return char === code.space || char === code.tab;
}

/** A line break of YAML 1.1 (section 5.4), which has three more than YAML 1.2. */
export function isBreak(char: number): boolean {
  return (
    char === code.lineFeed ||
    char === code.carriageReturn ||
    char === code.nextLine ||
    char === code.lineSeparator ||
    char === code.paragraphSeparator
  );
}

/** White space, a line break or the end of the text: what has to follow an indicator such as `-` or `:`. */
export function isBlankOrEnd(char: number): boolean {
  return isBlank(char) || isBreak(char) || char === code.end;
}

/** One of `,[]{}`, which end a plain scalar within brackets. */
export function isFlowIndicator(char: number): boolean {
  return (
    char === code.comma ||
    char === code.openBracket ||
    char === code.closeBracket ||
    char === code.openBrace ||
    char === code.closeBrace
  );
}
