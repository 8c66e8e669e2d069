<?php
// One request of the shop in php_shop.py: a webhook under `php -S`, otherwise what the arguments say.
require 'holdfast.php';

function note(string $file, string $line): void {
    file_put_contents($file, "$line\n", FILE_APPEND | LOCK_EX);
}

// The provider knows a key again, so the script counts each line once.
$refund = fn ($record) => note('refunded', $record['id'] . '/' . implode(',', $record['payments']));

if (PHP_SAPI === 'cli-server') {
    $event = webhook(trim(file_get_contents('webhook.secret')));
    if ($event === null) http_response_code(401);
    elseif ($event['type'] === 'order-confirmed') note('shipped', $event['data']['order']['payment']);
    elseif ($event['type'] === 'refund-due') $refund($event['data']['refund']);
} elseif ($argv[1] === 'hold') {
    echo hold($argv[2], $argv[3], $argv[4]);
} else {
    confirm($argv[2], $argv[3], 1, $refund);
}
