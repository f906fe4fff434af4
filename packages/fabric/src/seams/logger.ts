/** The structured fields of a log line. */
export type LogFields = Readonly<Record<string, unknown>>;

/** Structured logging. Messages are constant; variable data belongs in the fields. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** A logger whose lines carry these fields too. */
  child(fields: LogFields): Logger;
}

/** Metrics with stable names, `revoada_<layer>_<what>_<unit>`. */
export interface Metrics {
  /** Adds to a counter. */
  count(name: string, value?: number, labels?: Readonly<Record<string, string>>): void;
  /** Sets a gauge. */
  gauge(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /** Records one observation of a histogram. */
  observe(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /** Calls `update` before the metrics are read, until the returned function is called. Gauges that change often can then be set on demand. */
  beforeRead?(update: () => void): () => void;
}

/** Discards all messages. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child() {
    return silentLogger;
  },
};

/** Measures nothing. */
export const silentMetrics: Metrics = { count() {}, gauge() {}, observe() {} };
