const themeKey = "revoada-theme";

export function restoreTheme(): void {
  document.documentElement.style.colorScheme = localStorage.getItem(themeKey) ?? "";
}

/** Switches between light and dark. Choosing the system's scheme follows the system again. */
export function toggleTheme(): void {
  const opposite = matchMedia("(prefers-color-scheme: dark)").matches ? "light" : "dark";
  if (localStorage.getItem(themeKey) === opposite) localStorage.removeItem(themeKey);
  else localStorage.setItem(themeKey, opposite);
  restoreTheme();
}
