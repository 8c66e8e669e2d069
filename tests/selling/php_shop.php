<?php
// One request of the shop in php_shop.py: a webhook under `php -S`, otherwise what the arguments say.
require 'holdfast.php';

function note(string $file, string $line): void {
    file_put_contents($file, "$line\n", FILE_APPEND | LOCK_EX);
}

// The provider knows a key again, so the script counts each line once.
$refund = function (string $payment, int $cents, string $key): bool {
    if (str_starts_with($payment, 'disputed')) return false;
    note('refunded', "$key/$payment/$cents");
    return true;
};
$review = fn ($record) => note('reviewed', $record['buyer']);

if (PHP_SAPI === 'cli-server') {
    $event = webhook(trim(file_get_contents('webhook.secret')));
    if ($event === null) http_response_code(401);
    elseif ($event['type'] === 'order-confirmed') note('shipped', $event['data']['order']['payment']);
    elseif ($event['type'] === 'refund-due') pay($event['data']['refund'], $refund, $review);
} elseif ($argv[1] === 'hold') {
    echo hold($argv[2], $argv[3], $argv[4]);
} else {
    $price = ['ticket' => 4500, 'spare' => 1200][$argv[4]];
    confirm($argv[2], $argv[3], ['amount' => $price + 150, 'lines' => [['sku' => $argv[4], 'quantity' => 1, 'amount' => $price]]], $refund, $review);
}
