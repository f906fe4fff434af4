import type { PlainValue } from "@revoada/fabric";
import { FieldReader, Notifier } from "@revoada/utils";
import type { BackupService } from "../backups.ts";
import type { BackupProgress } from "../core/types.ts";

const verbs = [
  "status",
  "configure",
  "unconfigure",
  "create",
  "list",
  "verify",
  "restore",
  "delete",
  "cancel",
  "files",
] as const;

/**
 * Answers `{verb, order}` with any number of `{progress}` and one `{result}`. A slow client misses progress, but no warning, and delays nothing. `files`
 * has answers of its own.
 */
export async function* answerBackup(
  backups: BackupService,
  parameters: PlainValue,
  signal: AbortSignal,
): AsyncGenerator<object> {
  const fields = new FieldReader(parameters ?? {}, "backup");
  const verb = fields.oneOf("verb", verbs);
  const order = fields.take("order");
  fields.finish();
  if (verb === "files") return yield* backups.files?.(order as never, signal) ?? [];
  const changes = new Notifier();
  const news: { progress?: BackupProgress; isOver?: true } = {};
  const tell = (change: typeof news): void => {
    Object.assign(news, change);
    changes.notify();
  };
  const warnings: BackupProgress[] = [];
  const onProgress = (progress: BackupProgress): void => {
    if (progress.isWarning) warnings.push(progress);
    tell(progress.isWarning ? {} : { progress });
  };
  const work: Promise<unknown> = backups[verb](order as never, {
    signal,
    onProgress,
  });
  void Promise.allSettled([work]).then(() => tell({ isOver: true }));
  for (let sent: BackupProgress | undefined; news.isOver !== true || warnings.length > 0;) {
    if (warnings.length > 0) yield { progress: warnings.shift() };
    else if (sent === news.progress) await changes.next();
    else yield { progress: (sent = news.progress) };
  }
  yield { result: await work };
}
