import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Instance } from "../src/protocol.ts";
import { follow, reasonOf } from "./client.ts";
import { useAttempts } from "./hooks.ts";

const maxCharacters = 200_000;
const paintMs = 250;
const behindMs = 2000;
const retryMs = 5000;
// oxlint-disable-next-line no-control-regex -- the colour codes of terminals
const colourCodes = /\u001B\[[\d;]*[A-Za-z]/g;

/** `run` changes when the container may have started again. */
function Output({ path, run }: { readonly path: string; readonly run: string }) {
  const [text, setText] = useState("");
  const [status, setStatus] = useState("Connecting…");
  const box = useRef<HTMLPreElement>(null);
  const lastTop = useRef(0);
  /** What the reader has scrolled back in. New output would push it away. */
  const [held, hold] = useState<string>();
  const read = async (signal: AbortSignal): Promise<boolean> => {
    let received = "";
    let behindUntilMs = 0;
    const paint = (): void => {
      received = received.slice(-maxCharacters);
      if (received !== "" && !signal.aborted) setText(received.replaceAll(colourCodes, ""));
    };
    const timer = setInterval(paint, paintMs);
    const failure = await follow(path, signal, (message) => {
      received += message.text ?? "";
      if (message.isBehind) behindUntilMs = Date.now() + behindMs;
      setStatus(Date.now() < behindUntilMs ? "Behind: too much output for this page. Use revoada logs." : "Following.");
    }).then(() => undefined, reasonOf);
    clearInterval(timer);
    paint();
    if (!signal.aborted) setStatus(failure ?? "This run has ended.");
    return failure === undefined;
  };
  useAttempts(run, read, retryMs);
  useLayoutEffect(() => {
    if (held !== undefined || box.current === null) return;
    box.current.scrollTo(0, box.current.scrollHeight);
    lastTop.current = box.current.scrollTop;
  }, [text, held]);
  const onScroll = ({
    currentTarget: { scrollTop, scrollHeight, clientHeight },
  }: {
    currentTarget: HTMLElement;
  }): void => {
    // A narrower window moves the end away too, but only the reader scrolls up.
    if (scrollHeight - scrollTop - clientHeight < 4) hold(undefined);
    else if (scrollTop < lastTop.current) hold(held ?? text);
    lastTop.current = scrollTop;
  };
  return (
    <div class="logs">
      <pre ref={box} role="log" aria-label="Output" aria-live="off" tabIndex={0} onScroll={onScroll}>
        {held ?? text}
      </pre>
      <p>{held === undefined ? status : "Paused. Scroll to the end to follow."}</p>
    </div>
  );
}

/** The output of one container of these pods. When its pod is gone, the next one is shown. */
export function Logs({ instances }: { readonly instances: readonly Instance[] }) {
  const [chosen, choose] = useState<string>();
  const [isPrevious, setPrevious] = useState(false);
  const sources = instances
    .filter(({ node }) => node !== "")
    .flatMap((pod) =>
      pod.containers.map((container) => ({
        pod,
        title: pod.containers.length > 1 ? `${pod.name} · ${container}` : pod.name,
        path: `logs?${new URLSearchParams({ pod: pod.id, container })}`,
      })),
    );
  const source = sources.find(({ path }) => path === chosen) ?? sources[0];
  // The order of the pods changes with their states, and the choice must not.
  useLayoutEffect(() => choose(source?.path), [source?.path]);
  if (source === undefined) return null;
  const { restarts, state, createdMs } = source.pod;
  const path = isPrevious && restarts > 0 ? `${source.path}&previous` : source.path;
  return (
    <>
      <div class="heading">
        <h2>Logs</h2>
        {restarts > 0 && (
          <label>
            <input type="checkbox" checked={isPrevious} onChange={() => setPrevious(!isPrevious)} /> Previous run
          </label>
        )}
        <select
          aria-label="Source of the logs"
          value={source.path}
          onChange={(event) => choose(event.currentTarget.value)}
        >
          {sources.map((one) => (
            <option key={one.path} value={one.path}>
              {one.title}
            </option>
          ))}
        </select>
      </div>
      <Output key={path} path={path} run={`${createdMs} ${restarts} ${state}`} />
    </>
  );
}
