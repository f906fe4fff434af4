import type { Logger } from "@revoada/fabric";

/** Logs warnings at `debug`, for a task whose passing failures others report. Defects and lasting failures still show. */
export function quietLogger(logger: Logger): Logger {
  return {
    debug: (message, fields) => logger.debug(message, fields),
    info: (message, fields) => logger.info(message, fields),
    warn: (message, fields) => logger.debug(message, fields),
    error: (message, fields) => logger.error(message, fields),
    child: (fields) => quietLogger(logger.child(fields)),
  };
}
