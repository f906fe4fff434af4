import { Notifier } from "@revoada/utils";
import type { BackupService } from "../backups.ts";
import type { BackupProgress } from "../core/types.ts";
import type { BackupAnswer, BackupCall } from "./command.ts";

/** Answers the command. A slow client misses progress, but no warning, and delays nothing. */
export async function* answerBackup(
  backups: BackupService,
  { verb, order }: BackupCall,
  signal: AbortSignal,
): AsyncGenerator<BackupAnswer> {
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
    const warning = warnings.shift();
    if (warning !== undefined) yield { progress: warning };
    else if (news.progress === undefined || sent === news.progress) await changes.next();
    else yield { progress: (sent = news.progress) };
  }
  yield { result: await work };
}
