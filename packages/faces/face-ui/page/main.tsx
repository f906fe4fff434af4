import { render } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { currentSession, logIn, reasonOf } from "./client.ts";
import { useBrowserValue } from "./hooks.ts";
import { Notice } from "./parts.tsx";
import { Shell } from "./shell.tsx";
import { restoreTheme } from "./theme.ts";

const linkCode = (text = location.hash): string | undefined => /#login=(.*)/.exec(text)?.[1];

function Login({ reason, onToken }: { readonly reason: string; readonly onToken: (token: string) => void }) {
  const [token, setToken] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    onToken(token.trim());
  };
  return (
    <main class="login panel">
      <h1 class="brand">Revoada</h1>
      {reason && <Notice tone="bad" title={reason} />}
      <p>
        Run <code>revoada ui</code> on this node and open the link that it prints, or paste that link or a token here.
      </p>
      <form onSubmit={submit}>
        <label for="token">Token or link</label>
        <input
          id="token"
          type="password"
          autocomplete="off"
          required
          onInput={(event) => setToken(event.currentTarget.value)}
        />
        <button class="primary">Log in</button>
      </form>
    </main>
  );
}

function App() {
  const session = useBrowserValue(currentSession, "session", "storage");
  const [reason, setReason] = useState("");
  const [isEntering, setEntering] = useState(linkCode() !== undefined);
  const enter = (scheme: "Link" | "Bearer", credential: string): void =>
    void logIn(scheme, credential)
      .catch((error: unknown) => setReason(reasonOf(error)))
      .finally(() => setEntering(false));
  useLayoutEffect(() => {
    const takeLink = (): void => {
      const code = linkCode();
      setReason("");
      if (code === undefined) return;
      history.replaceState(null, "", location.pathname);
      setEntering(true);
      enter("Link", code);
    };
    takeLink();
    addEventListener("hashchange", takeLink);
    addEventListener("storage", () => setReason(""));
    addEventListener("session", (event) => setReason((event as CustomEvent<string>).detail));
  }, []);
  if (isEntering) return <main class="muted">Logging in…</main>;
  return session === null ? (
    <Login
      reason={reason}
      onToken={(text) => enter(linkCode(text) === undefined ? "Bearer" : "Link", linkCode(text) ?? text)}
    />
  ) : (
    <Shell key={session} refusal={reason} />
  );
}

addEventListener("keydown", (event) => {
  const filter = document.querySelector<HTMLElement>("input[type=search]");
  if (event.key !== "/" || filter === null || event.target === filter) return;
  event.preventDefault();
  filter.focus();
});
restoreTheme();
render(<App />, document.body);
