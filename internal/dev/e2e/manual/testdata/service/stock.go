package main

func remaining(stock, sold int) int { return stock - sold }
