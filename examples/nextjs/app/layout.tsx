import type { ReactNode } from "react";

export const metadata = { title: "Socks" };

export default function Layout({ children }: { children: ReactNode }) {
  return (
    <html lang="en">
      <body style={{ font: "1rem/1.5 system-ui", maxWidth: "36rem", margin: "2rem auto", padding: "0 1rem" }}>{children}</body>
    </html>
  );
}
