<?php
// A shop's calls without an SDK, by the four rules of docs/generated-clients.md. It reads HOLDFAST_API, HOLDFAST_KEY and HOLDFAST_CA.

function holdfast(string $path, array $body, string $key = ''): array {
    $nodes = explode(',', getenv('HOLDFAST_API'));
    shuffle($nodes);
    $headers = ['Content-Type: application/json', 'Authorization: Bearer ' . getenv('HOLDFAST_KEY'), 'Idempotency-Key: ' . rawurlencode($key)];
    for ($try = 0, $end = time() + 20; time() < $end; $try++) {
        $curl = curl_init($nodes[$try % count($nodes)] . $path);
        curl_setopt_array($curl, [CURLOPT_HTTPHEADER => $headers, CURLOPT_POSTFIELDS => json_encode($body), CURLOPT_TIMEOUT => 5, CURLOPT_RETURNTRANSFER => true]);
        if (getenv('HOLDFAST_CA')) curl_setopt($curl, CURLOPT_CAINFO, getenv('HOLDFAST_CA'));
        $answer = json_decode((string) curl_exec($curl), true);
        if (is_array($answer) && curl_getinfo($curl, CURLINFO_RESPONSE_CODE) < 500 && !isset($answer['retry_after_ms'])) return $answer;
        usleep(1000 * min($answer['retry_after_ms'] ?? 200, 5000));
    }
    throw new RuntimeException('The outcome is unknown. Repeat the call later. ' . curl_error($curl));
}

// The id of the order to charge for, or null if it was refused, has ended or is paid. $cart is the stored key.
function hold(string $cart, string $buyer, string $sku): ?string {
    $order = holdfast('/v1/orders', ['buyer' => $buyer, 'lines' => [['sku' => $sku, 'quantity' => 1]]], $cart);
    if (is_int($order['status']) && $order['status'] !== 409) throw new RuntimeException($order['detail']);
    return $order['status'] === 'held' ? $order['id'] : null;
}

// Call it for each payment notice. After an exception respond with 500, so that the notice comes again.
// $paid is like ['amount' => 1650, 'lines' => [['sku' => 'socks', 'quantity' => 1, 'amount' => 1200]]].
function confirm(string $order, string $payment, array $paid, callable $refund, callable $review): void {
    $answer = holdfast('/v1/orders/' . rawurlencode($order) . '/confirm', ['payment' => $payment, 'paid' => $paid]);
    if (isset($answer['refund'])) pay($answer['refund'], $refund, $review);
    elseif ($answer['status'] !== 'confirmed' && ($answer['refund_required'] ?? true)) throw new RuntimeException($answer['detail']);
}

// Call it with ['data']['refund'] of each webhook `refund-due`. Both functions may get the same thing several times.
// $refund gets a payment, an amount and an idempotency key, and returns false if the provider refuses. $review shows a record to a person.
function pay(array $record, callable $refund, callable $review): void {
    if (isset($record['check']) || ($record['payments'] && !isset($record['amount']))) $review($record);
    else foreach ($record['parts'] ?? [] as $part) $refund($part['payment'], $part['amount'], $part['key']) || $review($record);
}

// The event of this request, or null if Holdfast has not signed it.
function webhook(string $secret): ?array {
    [$id, $time, $body] = [$_SERVER['HTTP_WEBHOOK_ID'] ?? '', $_SERVER['HTTP_WEBHOOK_TIMESTAMP'] ?? '', file_get_contents('php://input')];
    $expected = 'v1,' . base64_encode(hash_hmac('sha256', "$id.$time.$body", base64_decode(substr($secret, strlen('whsec_'))), true));
    $valid = array_filter(explode(' ', $_SERVER['HTTP_WEBHOOK_SIGNATURE'] ?? ''), fn ($given) => hash_equals($expected, $given));
    return $valid && abs(time() - (int) $time) <= 300 ? json_decode($body, true) : null;
}
