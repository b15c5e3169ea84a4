/** Lets the browser save `text` as a file. */
export function save(name: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = name;
  link.click();
  // Safari fetches it some time after the click.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
